/**
 * Compares pages with the screenshots in `screens`, in both themes and at three widths.
 *
 * For reproducible results, API responses are replayed, the clock is frozen, and the heading font
 * replaces the system font. Run `make web-screens` to update the screenshots.
 */
import { readFileSync } from "node:fs";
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
  ["insights", "organization", "insights"],
];
const SIZES = [
  [360, 740],
  [820, 1100],
  [1440, 900],
] as const;
// Use the variable font because the app bundles only the bold weight.
const FONT = new URL(
  "../node_modules/@fontsource-variable/bricolage-grotesque/files/bricolage-grotesque-latin-wght-normal.woff2",
  import.meta.url,
);

test.afterAll(saveRecording);

for (const [name, role, path] of SCREENS) {
  test(name, async ({ page }) => {
    const unrecorded = await openRecordedPage(page, role, path);
    for (const [width, height] of SIZES) {
      await page.setViewportSize({ width, height });
      await page.reload();
      await waitUntilLoaded(page);
      await page.evaluate(
        async (bytes) => {
          const face = new FontFace("Text", new Uint8Array(bytes), { weight: "200 800" });
          document.fonts.add(await face.load());
          document.documentElement.style.setProperty("--text", "Text, var(--display)");
          await document.fonts.ready;
        },
        [...readFileSync(FONT)],
      );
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
