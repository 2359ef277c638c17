/** What other languages do to a page: longer words, and lines from right to left. */
import { expect, test, type Page } from "@playwright/test";
import { cutTexts, sideways, spokenTexts, unmirrored } from "./kit/layout";
import { PAGES, visit } from "./kit/pages";
import type { Role } from "./kit/people";
import { speakPseudo } from "./kit/pseudo";

const WIDTHS = [320, 1280];
// The fullest header first: a page that several roles have is tried with that one.
const ROLES: Role[] = ["organization", "member", "visitor"];
// Dates, times and money are written by the browser.
const FORMATTED = new Set([
  ..."minute minutes hour hours day days ago yesterday tomorrow in GMT CET CEST WET WEST BST EET EEST US".split(
    " ",
  ),
  ...Array.from({ length: 12 }, (_, month) => new Date(2026, 0, 1 + 32 * month)).flatMap((date) =>
    (["short", "long"] as const).flatMap((form) =>
      date.toLocaleDateString("en-GB", { month: form, weekday: form }).split(/\W+/),
    ),
  ),
]);
const seen = new Set<string>();

/** Returns the texts of the services' answers to a page, as they come: names and titles are data. */
function answered(page: Page, path: string): Set<string> {
  const texts = new Set(["EvenToNight", path.split("=").at(-1) ?? ""]);
  const gather = (value: unknown): void => {
    if (typeof value === "string") texts.add(value.trim().replace(/^https:\/\//, ""));
    else if (value && typeof value === "object") Object.values(value).forEach(gather);
  };
  page.on("response", async (response) => {
    if (!response.headers()["content-type"]?.includes("json")) return;
    gather(await response.json().catch(() => null));
  });
  return texts;
}

/** Returns whether part of a text is English that no translator sees: not accented, no data, no date. */
function isBare(text: string, data: Set<string>): boolean {
  const isKnown = (part: string) =>
    data.has(part) || (part.match(/[a-z]{2,}/gi) ?? []).every((word) => FORMATTED.has(word));
  // What a translator sees has values in it; what the app puts together has signs between the parts.
  return text
    .split(" · ")
    .some((part) => !part.includes("é") && !isKnown(part) && !part.split(", ").every(isKnown));
}

for (const role of ROLES) {
  for (const path of PAGES[role].filter((one) => !seen.has(one) && seen.add(one))) {
    test(`${role}: /${path}`, async ({ page }) => {
      const data = answered(page, path);
      await speakPseudo(page);
      await visit(page, role, path);
      const texts = await page.evaluate(spokenTexts);
      expect
        .soft(
          texts.filter((text) => isBare(text, data)),
          "not translated",
        )
        .toEqual([]);
      for (const width of WIDTHS) {
        await page.setViewportSize({ width, height: 900 });
        const found = {
          sideways: await page.evaluate(sideways),
          cut: await page.evaluate(cutTexts),
          unmirrored: await page.evaluate(unmirrored),
          sidewaysFromRightToLeft: await page.evaluate(sideways),
        };
        await page.evaluate(() => document.documentElement.removeAttribute("dir"));
        const nothing = { sideways: 0, cut: [], unmirrored: [], sidewaysFromRightToLeft: 0 };
        expect.soft(found, `${width} pixels wide`).toEqual(nothing);
      }
    });
  }
}
