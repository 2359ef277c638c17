/** Every page, for every role, in both themes: nothing that axe finds, and nothing in the console. */
import { expect, test, type Page } from "@playwright/test";
import { violations } from "./kit/axe";
import { PAGES, visit } from "./kit/pages";
import type { Role } from "./kit/people";

/**
 * Opens what can be folded out, and makes the window as tall as the page: what lies under a fixed
 * bar counts as too small to hit.
 */
async function unfold(page: Page): Promise<void> {
  await page.evaluate(() => {
    for (const details of document.querySelectorAll("details")) details.open = true;
  });
  const below = await page
    .locator("main ~ :is(footer, nav)")
    .evaluateAll((all) => all.reduce((sum, one) => sum + one.getBoundingClientRect().height, 1));
  let before = 0;
  // Footer and bar stay below: the page is never shorter than the window.
  for (let height = 844; height > before + below;) {
    before = height;
    await page.setViewportSize({ width: 390, height });
    await expect(page.locator("[aria-busy=true]")).toHaveCount(0);
    height = await page.evaluate(() => document.documentElement.scrollHeight);
  }
}

// axe inspects every element, and unfolding loads a list to its end.
test.slow();

for (const role of Object.keys(PAGES) as Role[]) {
  for (const colorScheme of ["dark", "light"] as const) {
    test.describe(`${role}, ${colorScheme}`, () => {
      test.use({ colorScheme, viewport: { width: 390, height: 844 } });
      for (const path of PAGES[role]) {
        test(`/${path}`, async ({ page }) => {
          const errors: string[] = [];
          page.on("pageerror", (error) => errors.push(String(error)));
          page.on("console", (said) => said.type() === "error" && errors.push(said.text()));
          await visit(page, role, path);
          await unfold(page);
          expect(await violations(page)).toEqual([]);
          const width = await page.evaluate(() => document.documentElement.scrollWidth);
          expect(width, "scrolls sideways").toBeLessThanOrEqual(390);
          expect(errors.filter((one) => !one.includes("404"))).toEqual([]);
        });
      }
    });
  }
}
