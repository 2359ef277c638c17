/** Tests what screen readers get: the accessibility tree and live announcements. */
import { expect, test } from "@playwright/test";
import { visit } from "./kit/pages";

test("the home page has landmarks, headings and named controls", async ({ page }) => {
  await visit(page, "visitor", "");
  await expect(page.locator("body")).toMatchAriaSnapshot(`
    - link "Skip to content"
    - banner:
      - link /EvenToNight – Home/
      - navigation "Main":
        - link "Explore"
      - link "Sign in"
    - main:
      - heading "What are you doing tonight?" [level=1]
      - search:
        - searchbox "Search"
        - button "Search"
      - paragraph:
        - link "Tonight"
        - button "Near me"
      - region "Tonight":
        - heading "Tonight" [level=2]
        - list:
          - listitem:
            - article:
              - heading [level=3]
              - button /^Like .+/
    - contentinfo
    - status
  `);
});

test("searching focuses the new page's heading and announces the result count", async ({
  page,
}) => {
  await visit(page, "visitor", "");
  await page.getByRole("searchbox").press("Enter");
  await expect(page.getByRole("heading", { name: "Explore", level: 1 })).toBeFocused();
  await expect(page).toHaveTitle("Explore · EvenToNight");
  await expect(page.getByRole("status").filter({ hasText: /^\d+ events$/ })).toBeAttached();
});

test("the event page presents details, actions and tickets in that order", async ({ page }) => {
  await visit(page, "member", "EVENT");
  await expect(page.getByRole("main")).toMatchAriaSnapshot(`
    - main:
      - article:
        - heading [level=1]
        - term: When
        - definition
        - term: Where
        - definition
        - button /^Like .+/
        - button "Share"
        - region "Tickets":
          - heading "Tickets" [level=2]
          - list
          - paragraph:
            - link "Get tickets"
  `);
});

test("a dialog has a name, a close button and its own live region", async ({ page }) => {
  await visit(page, "member", "settings/data");
  await page.getByRole("button", { name: "Delete account" }).press("Enter");
  const dialog = page.getByRole("dialog", { name: "Delete account" });
  await expect(dialog).toMatchAriaSnapshot(`
    - dialog "Delete account":
      - heading "Delete account" [level=2]
      - button "Close"
      - status
  `);
});

test("an invalid form field is focused and described by its error", async ({ page }) => {
  await visit(page, "visitor", "sign-in");
  await page.getByRole("button", { name: "Sign in" }).press("Enter");
  const field = page.locator("[aria-invalid=true]").first();
  await expect(field).toBeFocused();
  await expect(field).toHaveAccessibleName(/\S/);
  await expect(field).toHaveAccessibleDescription(/\S/);
});
