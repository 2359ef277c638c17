/** Checks every page for axe violations and console errors, for each role and theme. */
import { expect, test, type Page } from "@playwright/test";
import { violations } from "./kit/axe";
import { PAGES, visit } from "./kit/pages";
import { PASSWORD, type Role } from "./kit/accounts";

/**
 * Opens all `details` elements and resizes the viewport to fit the page.
 *
 * Otherwise axe reports controls under a fixed bar as too small to tap.
 */
async function expandPage(page: Page): Promise<void> {
  await page.evaluate(() => {
    for (const details of document.querySelectorAll("details")) details.open = true;
  });
  const footerHeight = await page
    .locator("main ~ :is(footer, nav)")
    .evaluateAll((elements) =>
      elements.reduce((sum, element) => sum + element.getBoundingClientRect().height, 1),
    );
  let previousHeight = 0;
  let height = 844;
  // The page always exceeds the viewport by the height of the footer and the tab bar.
  while (height > previousHeight + footerHeight) {
    previousHeight = height;
    await page.setViewportSize({ width: 390, height });
    // Lazy content starts loading in the frame after it enters the viewport.
    await page.evaluate(async () => {
      await new Promise(requestAnimationFrame);
      await new Promise(requestAnimationFrame);
    });
    await expect(page.locator("[aria-busy=true]")).toHaveCount(0);
    height = await page.evaluate(() => document.documentElement.scrollHeight);
  }
  // The content can still end behind the tab bar.
  await page.setViewportSize({ width: 390, height });
}

// These tests are slow because expanding a page loads more content and axe inspects all of it.
test.slow();

test.use({ viewport: { width: 390, height: 844 }, contextOptions: { reducedMotion: "reduce" } });

async function expectNoViolations(page: Page): Promise<void> {
  await expandPage(page);
  for (const colorScheme of ["dark", "light"] as const) {
    await page.emulateMedia({ colorScheme });
    expect(await violations(page), colorScheme).toEqual([]);
  }
}

for (const role of Object.keys(PAGES) as Role[]) {
  for (const path of PAGES[role]) {
    test(`${role}: /${path}`, async ({ page }) => {
      const errors: string[] = [];
      page.on("pageerror", (error) => errors.push(String(error)));
      page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
      await visit(page, role, path);
      await expectNoViolations(page);
      const width = await page.evaluate(() => document.documentElement.scrollWidth);
      expect(width, "scrolls sideways").toBeLessThanOrEqual(390);
      expect(errors.filter((error) => !error.includes("404"))).toEqual([]);
    });
  }
}

test("navigation with unread counts", async ({ page }) => {
  await page.route(/\/unread\/count|\/v2\/notifications\?limit=1$/, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...(await response.json()), unreadCount: 120 } });
  });
  await visit(page, "member", "help");
  await expect(page.getByRole("link", { name: "120 unread" })).toHaveCount(2);
  await expectNoViolations(page);
});

test("the sign-up form with an error", async ({ page }) => {
  await visit(page, "visitor", "sign-up");
  await page.getByLabel("Username").fill("alice95");
  await page.getByLabel("Email").fill("another-alice@example.com");
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.keyboard.press("Enter");
  await expect(page.locator("[aria-invalid=true]").first()).toBeVisible();
  await expectNoViolations(page);
});

test("the event editor with an error", async ({ page }) => {
  await visit(page, "organization", "events/new");
  const file = { name: "flyer.png", mimeType: "image/png", buffer: Buffer.from("not an image") };
  await page.locator("input[type=file]").setInputFiles(file);
  await expect(page.locator("[aria-invalid=true]").first()).toBeVisible();
  await expectNoViolations(page);
});
