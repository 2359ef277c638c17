/** Helpers that yield to the browser, so that it can paint and handle input during long work. */
import { ref, type Ref } from "vue";

/** Resolves in a new event loop task. */
export function nextTask(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve));
}

/** Resolves after the next frame is painted, or immediately if the page is hidden. */
export async function afterFrame(): Promise<void> {
  if (document.hidden) return;
  await new Promise(requestAnimationFrame);
  await nextTask();
}

/** Returns a ref that becomes true once the caller has been painted, to defer secondary queries. */
export function useIsPainted(): Ref<boolean> {
  const isPainted = ref(false);
  void afterFrame().then(() => (isPainted.value = true));
  return isPainted;
}
