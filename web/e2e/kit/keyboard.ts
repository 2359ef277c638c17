/** Helpers that operate a page with the keyboard only. */
import { expect, type Locator, type Page } from "@playwright/test";

const MAX_TAB_PRESSES = 150;

/** Presses Tab until the target has focus, and asserts that its focus outline is visible. */
export async function tabTo(target: Locator): Promise<void> {
  await expect(target).toBeVisible();
  const page = target.page();
  const isFocused = () => target.evaluate((element) => element === document.activeElement);
  for (let steps = 0; !(await isFocused()); steps += 1) {
    expect(steps, `steps to ${target}`).toBeLessThan(MAX_TAB_PRESSES);
    await page.keyboard.press("Tab");
  }
  const outline = await target.evaluate((element) => {
    // A visually hidden radio button shows its focus outline on the enclosing label.
    const candidates = [element, element.closest("label") ?? element];
    return candidates.some((candidate) => getComputedStyle(candidate).outlineStyle !== "none");
  });
  expect(outline, `focus can be seen on ${target}`).toBe(true);
}

/** Tabs to a link or button and presses Enter. */
export async function activate(target: Locator): Promise<void> {
  await tabTo(target);
  await target.page().keyboard.press("Enter");
}

/** Tabs to a field and types the text. */
export async function typeInto(target: Locator, text: string): Promise<void> {
  await tabTo(target);
  await target.page().keyboard.type(text);
}

/** Returns shorthand locators for the links, buttons, fields and heading of a page. */
export function locators(page: Page) {
  return {
    link: (name: string | RegExp) => page.getByRole("link", { name }).first(),
    button: (name: string | RegExp) => page.getByRole("button", { name }).first(),
    field: (name: string | RegExp) => page.getByLabel(name, { exact: true }),
    heading: (name: string | RegExp) => page.getByRole("heading", { name, level: 1 }),
  };
}
