/**
 * Manages focus and scroll position across navigations.
 *
 * A new page focuses its heading. Going back or reloading restores the focused element, the scroll
 * position and the number of loaded list pages. Links in lists need stable IDs for this to work.
 */
import { tabStorage } from "@/kit/storage";

interface SavedPosition {
  /** The ID of the anchor element to restore at viewport offset `top`. Empty if there is none. */
  id: string;
  top: number;
  /** The page's scroll offset, used if the anchor element does not reappear. */
  scrollY: number;
  pages: number;
  hadFocus: boolean;
}

const STORAGE_KEY = "places";
const savedPositions = new Map<number, SavedPosition>(
  tabStorage.getJson<[number, SavedPosition][]>(STORAGE_KEY),
);
let isFirstPage = true;
let isReturn = false;
/** Aborted when the user interacts or navigates, so that restoration never overrides the user. */
let restoration = new AbortController();
let currentIndex = historyIndex();
let target: SavedPosition | undefined;

function historyIndex(): number {
  return (history.state as { position?: number } | null)?.position ?? 0;
}

/** Returns whether the document was loaded by a reload or by a back or forward navigation. */
function isReloadOrHistoryLoad(): boolean {
  const [navigation] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  return navigation !== undefined && navigation.type !== "navigate";
}

/** Returns the focused element, or else the first list link in the viewport. */
function findAnchor(): Element | undefined {
  const { activeElement } = document;
  if (activeElement?.id && activeElement.id !== "content") return activeElement;
  const entries = document.querySelectorAll("main li a[id]");
  return [...entries].find((entry) => entry.getBoundingClientRect().top > 0);
}

/** Waits up to 60 frames for the page height to stop changing. */
async function waitForStableHeight(): Promise<void> {
  let previousHeight = 0;
  for (let frames = 0; frames < 60; frames += 1) {
    await new Promise(requestAnimationFrame);
    const { scrollHeight } = document.documentElement;
    if (scrollHeight === previousHeight) return;
    previousHeight = scrollHeight;
  }
}

/** Polls `find` every frame. Times out after 60 frames, not counting frames spent loading. */
async function waitFor<T>(find: () => T | null): Promise<T | undefined> {
  const { signal } = restoration;
  for (let frames = 0; frames < 60;) {
    await new Promise(requestAnimationFrame);
    if (signal.aborted) return;
    const result = find();
    if (result) return result;
    if (!document.querySelector("main [aria-busy=true]")) frames += 1;
  }
}

function cancelRestoration(): void {
  restoration.abort();
  target = undefined;
}

export const pagePosition = {
  /** Saves the current page's focus and scroll position before the page is left. */
  save(): void {
    const element = findAnchor();
    const lists = document.querySelectorAll<HTMLElement>("[data-pages]");
    savedPositions.set(currentIndex, {
      id: element?.id ?? "",
      top: element?.getBoundingClientRect().top ?? 0,
      scrollY: window.scrollY,
      pages: Math.max(0, ...[...lists].map(({ dataset }) => Number(dataset.pages))),
      hadFocus: element === document.activeElement,
    });
  },

  /** Selects the position to restore. `isBack` is true for back and forward navigations. */
  afterNavigation(isBack: boolean): void {
    cancelRestoration();
    restoration = new AbortController();
    currentIndex = historyIndex();
    isReturn = isBack || (isFirstPage && isReloadOrHistoryLoad());
    target = isReturn ? savedPositions.get(currentIndex) : undefined;
  },

  /** Focuses a page's heading, except on the initial load or when focus is being restored. */
  focus(heading: HTMLElement | null): void {
    if (!isFirstPage && !target?.hadFocus) heading?.focus({ preventScroll: true });
    isFirstPage = false;
  },

  /** Returns whether the user is revisiting this page through the history or a reload. */
  isReturn(): boolean {
    return isReturn;
  },

  /** Returns whether a list must load more pages before the saved position can be restored. */
  needsMorePages(pages: number): boolean {
    return target !== undefined && pages < target.pages && !document.getElementById(target.id);
  },

  /**
   * Waits for the saved anchor element and restores its focus.
   *
   * Returns the scroll target relative to that element, because the content above it may have a
   * different height now.
   */
  async restoreAnchor(): Promise<{ el: Element; top: number } | undefined> {
    const saved = target;
    if (!saved?.id) return;
    const element = await waitFor(() => document.getElementById(saved.id));
    if (!element) return;
    if (saved.hadFocus) element.focus();
    await waitForStableHeight();
    target = undefined;
    return { el: element, top: saved.top };
  },

  /** Restores the scroll offset once the page is tall enough. Returns false if none was saved. */
  async restoreScroll(): Promise<boolean> {
    const top = isReturn ? savedPositions.get(currentIndex)?.scrollY : undefined;
    if (top === undefined) return false;
    const { documentElement: page } = document;
    const { signal } = restoration;
    await waitFor(() => page.scrollHeight - page.clientHeight >= Math.floor(top));
    if (!signal.aborted) window.scrollTo({ top });
    return true;
  },

  /** Waits for the target of a URL fragment such as `#reviews`, then scrolls to and focuses it. */
  async scrollToFragment(hash: string): Promise<void> {
    const element = await waitFor(() => document.getElementById(hash.slice(1)));
    if (!element) return;
    if (element.tabIndex < 0) element.tabIndex = -1;
    element.focus({ preventScroll: true });
    element.scrollIntoView();
  },
};

for (const name of ["keydown", "pointerdown", "wheel"]) {
  window.addEventListener(name, cancelRestoration, { passive: true });
}
window.addEventListener("pagehide", () => {
  pagePosition.save();
  tabStorage.setItem(STORAGE_KEY, JSON.stringify([...savedPositions]));
});
