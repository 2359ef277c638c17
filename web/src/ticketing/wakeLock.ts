/** Keeps the screen on at a door, where nobody touches it. */
import { watchEffect } from "vue";
import { useDocumentVisible } from "@/kit/media";

/** Holds a wake lock while it is needed; browsers take it away whenever the page is hidden. */
export function useWakeLock(isNeeded: () => boolean): void {
  const isVisible = useDocumentVisible();

  watchEffect((onCleanup) => {
    if (!isVisible.value || !isNeeded()) return;
    const lock = navigator.wakeLock?.request("screen").catch(() => undefined);
    onCleanup(async () => (await lock)?.release());
  });
}
