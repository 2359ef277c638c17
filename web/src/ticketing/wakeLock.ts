/** Keeps the screen on at a door, where nobody touches it. */
import { onScopeDispose, ref, watchEffect } from "vue";

/** Holds a wake lock while it is needed; browsers take it away whenever the page is hidden. */
export function useWakeLock(isNeeded: () => boolean): void {
  const isHidden = ref(document.hidden);
  const update = () => (isHidden.value = document.hidden);
  document.addEventListener("visibilitychange", update);
  onScopeDispose(() => document.removeEventListener("visibilitychange", update));

  watchEffect((onCleanup) => {
    if (isHidden.value || !isNeeded()) return;
    const lock = navigator.wakeLock?.request("screen").catch(() => undefined);
    onCleanup(async () => (await lock)?.release());
  });
}
