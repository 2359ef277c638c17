/** The content that services/frontend renders into public pages, until the app can show it. */

// The app renders the lower parts of a page over several frames.
const RENDER_MS = 2_000;

let hasScrolled = window.scrollY > 0;
window.addEventListener("scroll", () => (hasScrolled = true), { once: true, passive: true });

/** Removes the server's content. Call it in the task that renders the app's own version. */
export function removePrerendered(): void {
  const content = document.getElementById("prerendered");
  if (!content) return;
  if (hasScrolled) {
    // A shorter page would move the visitor back to the top.
    const { style } = document.body;
    style.minHeight = `${window.scrollY + window.innerHeight}px`;
    setTimeout(() => style.removeProperty("min-height"), RENDER_MS);
  }
  content.remove();
}
