/**
 * Compares pages with the screenshots in `screens`, in both themes and at three widths.
 *
 * For reproducible results, API responses are replayed and the clock is frozen.
 * Run `make web-screens` to update the screenshots.
 */
import { expect, test } from "@playwright/test";
import { waitUntilLoaded } from "./kit/pages";
import type { Role } from "./kit/accounts";
import { saveRecording, openRecordedPage } from "./kit/recording";

const SCREENS: [name: string, role: Role, path: string][] = [
  ["home", "visitor", ""],
  ["explore", "visitor", "explore"],
  ["event", "member", "EVENT"],
  ["profile", "member", "ORGANIZER"],
  ["checkout", "member", "EVENT/tickets"],
  ["tickets", "member", "tickets"],
  ["chat", "member", "chat"],
  ["notifications", "member", "notifications"],
  ["settings", "member", "settings"],
  ["sign-up", "visitor", "sign-up"],
  ["editor", "organization", "events/new"],
  ["dashboard", "organization", "organizer"],
  ["payouts", "organization", "organizer/payouts"],
];
const SIZES = [
  [360, 740],
  [820, 1100],
  [1440, 900],
] as const;

test.afterAll(saveRecording);

for (const [name, role, path] of SCREENS) {
  test(name, async ({ page }) => {
    const unrecorded = await openRecordedPage(page, role, path);
    for (const [width, height] of SIZES) {
      await page.setViewportSize({ width, height });
      await page.reload();
      await waitUntilLoaded(page);
      for (const colorScheme of ["dark", "light"] as const) {
        await page.emulateMedia({ colorScheme });
        await expect.soft(page).toHaveScreenshot(`${name}-${width}-${colorScheme}.png`);
      }
    }
    expect(
      unrecorded,
      "requests missing from the recording: run make web-screens record=1",
    ).toEqual([]);
  });
}
