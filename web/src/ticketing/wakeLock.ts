/** Keeps the screen on while a ticket or the check-in page is shown. */
import { watchEffect } from "vue";
import { useDocumentVisible } from "@/kit/media";

/** Holds a screen wake lock while needed, and reacquires it when the tab becomes visible again. */
export function useWakeLock(isNeeded: () => boolean): void {
  const isVisible = useDocumentVisible();

  watchEffect((onCleanup) => {
    if (!isVisible.value || !isNeeded()) return;
    const lock = navigator.wakeLock?.request("screen").catch(() => undefined);
    onCleanup(async () => (await lock)?.release().catch(() => undefined));
  });
}
