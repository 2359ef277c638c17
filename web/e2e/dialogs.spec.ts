/** Checks dialogs and menus for axe violations, and that they receive and restore focus. */
import { expect, test } from "@playwright/test";
import { violations } from "./kit/axe";
import { visit } from "./kit/pages";
import type { Role } from "./kit/accounts";

/** The role, the page and the name of the button that opens each dialog or menu. */
const OPENERS: [role: Role, path: string, opener: string | RegExp][] = [
  ["member", "", "Your account"],
  ["organization", "", "Your account"],
  ["member", "ORGANIZER", /follower/],
  ["member", "ORGANIZER", "Block"],
  ["visitor", "EVENT", "Report event"],
  ["member", "tickets", "Show ticket"],
  ["visitor", "explore", "Filters"],
  ["member", "settings/data", "Delete account"],
  ["organization", "events/new", "Copy a previous event"],
  ["organization", "MINE/edit", "Cancel event"],
  ["visitor", "style", "Dialog"],
];

test.use({ viewport: { width: 390, height: 844 } });

for (const [role, path, name] of OPENERS) {
  test(`${role}: /${path}, ${name}`, async ({ page }) => {
    await visit(page, role, path);
    const opener = page.getByRole("button", { name }).first();
    await opener.press("Enter");
    const popup = page.locator("dialog[open], nav[popover]:popover-open");
    await expect(popup).toBeVisible();
    await expect(popup.locator("[aria-busy=true]")).toHaveCount(0);
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await violations(page), colorScheme).toEqual([]);
    }
    // A dialog receives focus when it opens. A menu is next in the tab order.
    if (!(await page.locator("dialog[open]").count())) await page.keyboard.press("Tab");
    await expect(popup.locator(":focus")).toBeVisible();
    await page.keyboard.press("Escape");
    await expect(popup).toBeHidden();
    await expect(opener).toBeFocused();
  });
}
