/**
 * Checks every page for untranslated text, and its layout with long words and right-to-left text.
 */
import { expect, test, type Page } from "@playwright/test";
import { deviceName } from "../src/users/security/deviceName";
import {
  clippedTexts,
  horizontalOverflow,
  userFacingTexts,
  unmirroredElements,
} from "./kit/layout";
import { PAGES, visit } from "./kit/pages";
import type { Role } from "./kit/accounts";
import { enablePseudoLocale } from "./kit/pseudoLocale";

const WIDTHS = [320, 1280];
// Each page is tested once, as the first role that has it. Roles with a fuller header come first.
const ROLES: Role[] = ["organization", "member", "visitor"];
// These words come from the browser's date, time and currency formatting, not from translations.
const INTL_WORDS = new Set([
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

/** Collects the strings in API responses, such as names and titles, which need no translation. */
function collectResponseStrings(page: Page, path: string): Set<string> {
  const texts = new Set(["EvenToNight", path.split("=").at(-1) ?? ""]);
  const gather = (value: unknown): void => {
    if (typeof value === "string") {
      texts.add(value.trim()).add(value.trim().replace(/^https:\/\//, ""));
      for (const name of deviceName(value).split(" · ")) texts.add(name);
    } else if (value && typeof value === "object") Object.values(value).forEach(gather);
  };
  page.on("response", async (response) => {
    if (!response.headers()["content-type"]?.includes("json")) return;
    gather(await response.json().catch(() => null));
  });
  return texts;
}

/**
 * Returns whether a text contains English that is neither pseudo-localized, API data nor a date.
 */
function isUntranslated(text: string, data: Set<string>): boolean {
  const isKnown = (part: string) =>
    data.has(part.replace(/^@/, "")) ||
    (part.match(/[a-z]{2,}/gi) ?? []).every((word) => INTL_WORDS.has(word));
  // The app joins independent strings with separators, so check each part on its own.
  return text
    .split(/ ?· ?/)
    .some((part) => !part.includes("é") && !isKnown(part) && !part.split(", ").every(isKnown));
}

for (const role of ROLES) {
  for (const path of PAGES[role].filter(
    (candidate) => !seen.has(candidate) && seen.add(candidate),
  )) {
    test(`${role}: /${path}`, async ({ page }) => {
      const data = collectResponseStrings(page, path);
      await enablePseudoLocale(page);
      await visit(page, role, path);
      const texts = await page.evaluate(userFacingTexts);
      // The page can render a response before the test has received its copy of the body.
      await expect
        .configure({ soft: true })
        .poll(() => texts.filter((text) => isUntranslated(text, data)), "not translated")
        .toEqual([]);
      for (const width of WIDTHS) {
        await page.setViewportSize({ width, height: 900 });
        const actual = {
          overflow: await page.evaluate(horizontalOverflow),
          clipped: await page.evaluate(clippedTexts),
          unmirrored: await page.evaluate(unmirroredElements),
          rtlOverflow: await page.evaluate(horizontalOverflow),
        };
        await page.evaluate(() => document.documentElement.removeAttribute("dir"));
        const expected = { overflow: 0, clipped: [], unmirrored: [], rtlOverflow: 0 };
        expect.soft(actual, `${width} pixels wide`).toEqual(expected);
      }
    });
  }
}
