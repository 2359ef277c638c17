/**
 * What pages look like, in both themes and three widths, against the pictures in `screens`.
 *
 * Data, time and fonts are the same everywhere: answers are recorded, the clock stands, and all
 * text is set in the family of the app's headings, since each machine has another one of its own.
 * `make web-screens` draws the pictures anew.
 */
import { readFileSync } from "node:fs";
import { expect, test } from "@playwright/test";
import { settled } from "./kit/pages";
import type { Role } from "./kit/people";
import { keepRecording, revive } from "./kit/recorded";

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
// With every weight; the app brings only the bold one along.
const FONT = new URL(
  "../node_modules/@fontsource-variable/bricolage-grotesque/files/bricolage-grotesque-latin-wght-normal.woff2",
  import.meta.url,
);

test.afterAll(keepRecording);

for (const [name, role, path] of SCREENS) {
  test(name, async ({ page }) => {
    const unknown = await revive(page, role, path);
    for (const [width, height] of SIZES) {
      await page.setViewportSize({ width, height });
      await page.reload();
      await settled(page);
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
    expect(unknown, "asked for what was not recorded: make web-screens").toEqual([]);
  });
}
