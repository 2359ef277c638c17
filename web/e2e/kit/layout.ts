/** Questions to a page about its layout, asked in the browser; each answer lists what is wrong. */

/** Returns words that are cut off, or stick out of what they are in. */
export function cutTexts(): string[] {
  const found: string[] = [];
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const text = texts.currentNode;
    const parent = text.parentElement;
    if (!text.textContent?.trim() || !parent?.checkVisibility({ visibilityProperty: true }))
      continue;
    // Said to screen readers only, cut on purpose, and what is not laid out as it is far below.
    if (parent.closest(".unseen, .excerpt, .skip, style, script, option")) continue;
    const range = document.createRange();
    range.selectNodeContents(text);
    const own = range.getBoundingClientRect();
    let isNearest = true;
    for (let box: Element | null = parent; box && box !== document.body; box = box.parentElement) {
      const { display, overflowX, overflowY } = getComputedStyle(box);
      if (display === "inline" || display === "contents") continue;
      // What can be scrolled there is not lost.
      if (/auto|scroll/.test(overflowX + overflowY)) break;
      const around = box.getBoundingClientRect();
      const isWide = own.left < around.left - 1 || own.right > around.right + 1;
      const isHigh = own.top < around.top - 1 || own.bottom > around.bottom + 1;
      const clips = overflowX !== "visible";
      if ((isWide && (isNearest || clips)) || (isHigh && clips)) {
        found.push(`${text.textContent.trim()} in <${box.localName} class="${box.className}">`);
        break;
      }
      isNearest = false;
    }
  }
  return found;
}

/** Returns by how many pixels the page is wider than the window. */
export function sideways(): number {
  const { scrollWidth, clientWidth } = document.documentElement;
  return scrollWidth - clientWidth;
}

/** Returns every text that people see or hear: of elements, fields and pictures. */
export function spokenTexts(): string[] {
  const found: string[] = [document.title];
  for (const element of document.body.querySelectorAll<HTMLElement>("*")) {
    if (!element.checkVisibility() || element.closest("script, style, code")) continue;
    for (const name of ["aria-label", "placeholder", "title", "alt"]) {
      found.push(element.getAttribute(name) ?? "");
    }
    for (const child of element.childNodes) {
      if (child.nodeType === Node.TEXT_NODE) found.push(child.textContent ?? "");
    }
  }
  return found.map((text) => text.trim()).filter(Boolean);
}

/**
 * Turns the page's direction, and returns the boxes that do not lie where a mirror would show them.
 *
 * Words of a left-to-right language keep their order, so only what stands on lines of its own, or is
 * placed by a grid or a flexible row, is compared.
 */
export function unmirrored(): string[] {
  const root = document.documentElement;
  const boxes = [...document.body.querySelectorAll<HTMLElement>("*")].filter((element) => {
    const { display, position } = getComputedStyle(element);
    const isInline = /^inline|contents|none/.test(display) && position !== "absolute";
    const isExempt = element.closest("svg, .unseen, .skip, body [dir=ltr]");
    return !isInline && element.checkVisibility() && !isExempt;
  });
  const edges = () => boxes.map((box) => box.getBoundingClientRect());
  const before = edges();
  root.dir = "rtl";
  const after = edges();
  const width = root.clientWidth;
  return boxes.flatMap((box, index) => {
    const [one, other] = [before[index], after[index]];
    if (!one || !other || Math.abs(other.left - (width - one.right)) <= 2) return [];
    return [`<${box.localName} class="${box.className}"> ${box.textContent?.trim().slice(0, 30)}`];
  });
}
