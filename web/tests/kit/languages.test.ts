/** Every language says everything, with the same values in it. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, TYPE, type MessageFormatElement } from "@formatjs/icu-messageformat-parser";
import { describe, expect, test, vi } from "vitest";
import { speak, t, type Key, type Language } from "@/kit/language";

const FOLDER = join(import.meta.dirname, "../../src/languages");
const files = readdirSync(FOLDER).map((name) => name.slice(0, 2));
const words = Object.fromEntries(
  files.map((one) => [one, JSON.parse(readFileSync(join(FOLDER, `${one}.json`), "utf8"))]),
) as Record<string, Record<string, string>>;
const english = words.en ?? {};

/** Returns the names of a message's values, and which plural forms it has for each. */
function shape(text: string): { values: string[]; plurals: string[][] } {
  const values = new Set<string>();
  const plurals: string[][] = [];
  const visit = (elements: MessageFormatElement[]): void => {
    for (const element of elements) {
      if (element.type === TYPE.literal || element.type === TYPE.pound) continue;
      values.add(element.value);
      if (element.type === TYPE.plural || element.type === TYPE.select) {
        if (element.type === TYPE.plural) plurals.push(Object.keys(element.options));
        for (const option of Object.values(element.options)) visit(option.value);
      }
    }
  };
  visit(parse(text, { ignoreTag: true }));
  return { values: [...values].sort(), plurals };
}

test("there are five languages", () => {
  expect(files.sort()).toEqual(["de", "en", "es", "fr", "it"]);
});

describe.each(files)("%s", (language) => {
  const messages = words[language] ?? {};

  test("says everything, and nothing else", () => {
    expect(Object.keys(messages).sort()).toEqual(Object.keys(english).sort());
  });

  test("puts the same values into each message", () => {
    for (const [key, text] of Object.entries(messages)) {
      expect(shape(text).values, key).toEqual(shape(english[key] ?? "").values);
    }
  });

  test("is put into words without a parser, also with more values than places", async () => {
    vi.stubGlobal("document", { documentElement: {} });
    await speak(language as Language);
    for (const [key, text] of Object.entries(messages)) {
      const values = Object.fromEntries([...shape(text).values, "spare"].map((name) => [name, 2]));
      expect(t(key as Key, values), key).toMatch(/^[^{}]+$/);
    }
  });

  test("has every plural form that its numbers ask for", () => {
    const needed = new Intl.PluralRules(language).resolvedOptions().pluralCategories;
    for (const [key, text] of Object.entries(messages)) {
      for (const forms of shape(text).plurals) {
        // Numbers of millions are the only ones that are `many` in these languages.
        const missing = needed.filter((form) => form !== "many" && !forms.includes(form));
        expect(missing, key).toEqual([]);
      }
    }
  });
});
