/** Helpers that yield to the browser, so that it can paint and handle input during long work. */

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
