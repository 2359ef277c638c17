/** Layout checks that run in the browser through `page.evaluate`. */

/** Returns the texts that are clipped or overflow their container. */
export function clippedTexts(): string[] {
  const isClippedAway = (element: Element | null): boolean =>
    element !== null &&
    (getComputedStyle(element).clipPath === "inset(50%)" || isClippedAway(element.parentElement));
  const results: string[] = [];
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const text = texts.currentNode;
    const parent = text.parentElement;
    if (!text.textContent?.trim() || !parent?.checkVisibility({ visibilityProperty: true }))
      continue;
    // Skip text that is for screen readers only, truncated on purpose, or not laid out.
    if (parent.closest(".unseen, .excerpt, .skip, style, script, option") || isClippedAway(parent))
      continue;
    const range = document.createRange();
    range.selectNodeContents(text);
    const textRect = range.getBoundingClientRect();
    let isNearest = true;
    for (let box: Element | null = parent; box && box !== document.body; box = box.parentElement) {
      const { display, overflowX, overflowY } = getComputedStyle(box);
      if (display === "inline" || display === "contents") continue;
      // Text in a scrollable container is still reachable.
      if (/auto|scroll/.test(overflowX + overflowY)) break;
      const boxRect = box.getBoundingClientRect();
      const overflowsX = textRect.left < boxRect.left - 1 || textRect.right > boxRect.right + 1;
      const overflowsY = textRect.top < boxRect.top - 1 || textRect.bottom > boxRect.bottom + 1;
      const clips = overflowX !== "visible";
      if ((overflowsX && (isNearest || clips)) || (overflowsY && clips)) {
        results.push(`${text.textContent.trim()} in <${box.localName} class="${box.className}">`);
        break;
      }
      isNearest = false;
    }
  }
  return results;
}

/** Returns by how many pixels the page is wider than the window. */
export function horizontalOverflow(): number {
  const { scrollWidth, clientWidth } = document.documentElement;
  return scrollWidth - clientWidth;
}

/** Returns all visible text, plus ARIA labels, placeholders, titles and alt texts. */
export function userFacingTexts(): string[] {
  const results: string[] = [document.title];
  for (const element of document.body.querySelectorAll<HTMLElement>("*")) {
    // Descriptions and addresses are user content that the page splits or joins.
    const isExempt = element.closest("script, style, code, .markdown, [translate=no]");
    if (!element.checkVisibility() || isExempt) continue;
    for (const name of ["aria-label", "placeholder", "title", "alt"]) {
      results.push(element.getAttribute(name) ?? "");
    }
    for (const child of element.childNodes) {
      if (child.nodeType === Node.TEXT_NODE) results.push(child.textContent ?? "");
    }
  }
  return results.map((text) => text.trim()).filter(Boolean);
}

/**
 * Switches the page to right-to-left and returns the elements whose position is not mirrored.
 *
 * Inline elements are skipped because left-to-right text keeps its word order.
 */
export function unmirroredElements(): string[] {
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
    const ltr = before[index];
    const rtl = after[index];
    if (!ltr || !rtl || Math.abs(rtl.left - (width - ltr.right)) <= 2) return [];
    return [`<${box.localName} class="${box.className}"> ${box.textContent?.trim().slice(0, 30)}`];
  });
}
