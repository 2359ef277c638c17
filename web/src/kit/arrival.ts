/**
 * Where people are after they went to another page: at its heading, or where they were before.
 *
 * Each entry of the history remembers which element had the focus, how far down it was, and how many
 * pages of a list were there, a reload included. Lists give their links stable ids, so that the way
 * back ends at the same one.
 */
interface Place {
  /** Of the element that has to be at `top` of the screen again; empty for none. */
  id: string;
  top: number;
  /** How far down the page was, for where the element does not come back. */
  scrolled: number;
  pages: number;
  hadFocus: boolean;
}

const KEY = "places";
const places = new Map<number, Place>(JSON.parse(sessionStorage.getItem(KEY) ?? "[]"));
let isFirst = true;
let isReturn = false;
/** Ends when people do something, or go on: from then on they are where they want to be. */
let calm = new AbortController();
let here = position();
let sought: Place | undefined;

function position(): number {
  return (history.state as { position?: number } | null)?.position ?? 0;
}

/** Whether the browser shows again what it showed before: after a reload, or from elsewhere. */
function isShownAgain(): boolean {
  const [load] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  return load !== undefined && load.type !== "navigate";
}

/** Returns what has the focus, else the first entry of a list that is on the screen. */
function anchor(): Element | undefined {
  const { activeElement } = document;
  if (activeElement?.id && activeElement.id !== "content") return activeElement;
  const entries = document.querySelectorAll("main li a[id]");
  return [...entries].find((one) => one.getBoundingClientRect().top > 0);
}

/** Waits for what is near to get its true height, and for a list to end: it may still grow below. */
async function settled(): Promise<void> {
  let before = 0;
  for (let frames = 0; frames < 60; frames += 1) {
    await new Promise(requestAnimationFrame);
    const { scrollHeight } = document.documentElement;
    if (scrollHeight === before) return;
    before = scrollHeight;
  }
}

/** Returns something once it is there; nothing after 60 frames in which nothing was being loaded. */
async function awaited<T>(find: () => T | null): Promise<T | undefined> {
  const { signal } = calm;
  for (let frames = 0; frames < 60;) {
    await new Promise(requestAnimationFrame);
    if (signal.aborted) return;
    const found = find();
    if (found) return found;
    if (!document.querySelector("main [aria-busy=true]")) frames += 1;
  }
}

function disturb(): void {
  calm.abort();
  sought = undefined;
}

export const arrival = {
  /** Notes where the focus is, before the page is left. On the way back, the history has left already. */
  leave(): void {
    const element = anchor();
    const lists = document.querySelectorAll<HTMLElement>("[data-pages]");
    places.set(here, {
      id: element?.id ?? "",
      top: element?.getBoundingClientRect().top ?? 0,
      scrolled: window.scrollY,
      pages: Math.max(0, ...[...lists].map(({ dataset }) => Number(dataset.pages))),
      hadFocus: element === document.activeElement,
    });
  },

  /** Notes that a page was reached; `isBack`: one that was here before. */
  reach(isBack: boolean): void {
    disturb();
    calm = new AbortController();
    here = position();
    isReturn = isBack || (isFirst && isShownAgain());
    sought = isReturn ? places.get(here) : undefined;
  },

  /** Focuses the heading of a new page; the first page of all has the browser's own focus. */
  focus(heading: HTMLElement | null): void {
    if (!isFirst && !sought?.hadFocus) heading?.focus({ preventScroll: true });
    isFirst = false;
  },

  /** Tells whether people came back to this page, and so expect all of it to be there. */
  isReturn(): boolean {
    return isReturn;
  },

  /** Tells whether a list of so many pages has to go on before people are where they were in it. */
  isBefore(pages: number): boolean {
    return sought !== undefined && pages < sought.pages && !document.getElementById(sought.id);
  },

  /**
   * Focuses what had the focus when this page was left, as soon as it is there again.
   *
   * Returns where it has to be on the screen: heights above it may be others than before.
   */
  async resume(): Promise<{ el: Element; top: number } | undefined> {
    const place = sought;
    if (!place?.id) return;
    const element = await awaited(() => document.getElementById(place.id));
    if (!element) return;
    if (place.hadFocus) element.focus();
    await settled();
    sought = undefined;
    return { el: element, top: place.top };
  },

  /** Scrolls to where a page was when it was left, once it is long enough; tells whether it was. */
  async scrollBack(): Promise<boolean> {
    const top = isReturn ? places.get(here)?.scrolled : undefined;
    if (top === undefined) return false;
    const { documentElement: page } = document;
    const { signal } = calm;
    await awaited(() => page.scrollHeight - page.clientHeight >= Math.floor(top));
    if (!signal.aborted) window.scrollTo({ top });
    return true;
  },

  /** Shows and focuses what a fragment names, such as `#reviews`, as soon as it is there. */
  async follow(hash: string): Promise<void> {
    const element = await awaited(() => document.getElementById(hash.slice(1)));
    if (!element) return;
    if (element.tabIndex < 0) element.tabIndex = -1;
    element.focus({ preventScroll: true });
    element.scrollIntoView();
  },
};

for (const name of ["keydown", "pointerdown", "wheel"]) {
  window.addEventListener(name, disturb, { passive: true });
}
window.addEventListener("pagehide", () => {
  arrival.leave();
  sessionStorage.setItem(KEY, JSON.stringify([...places]));
});
