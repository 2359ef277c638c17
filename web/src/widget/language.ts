/** The widget's translations. The build substitutes this module for `kit/language.ts`. */
import type { MessageFormatElement } from "@formatjs/icu-messageformat-parser";
import { IntlMessageFormat } from "intl-messageformat";
import type { Key, Values } from "@/kit/language";
import { branding } from "@/widget/site";

/** Defined by build/widget.ts. */
declare const WIDGET_TEXTS: Record<string, Record<string, string | MessageFormatElement[]>>;

let language = "en";
/** The locale for dates and numbers. */
export const locale = { value: "en-GB" };

function canonicalTags(tag: string): string[] {
  try {
    return Intl.getCanonicalLocales(tag.replace("_", "-"));
  } catch {
    return [];
  }
}

/**
 * Selects and returns the host page's language, or else the browser's, or else the site's default.
 *
 * The widgets of a page can differ in language, so call it before each rendering.
 */
export function selectLanguage(pageTag: string): string {
  const tags = [pageTag, ...navigator.languages].flatMap(canonicalTags);
  const candidates = tags.map((tag) => tag.replace(/-.*/, ""));
  language =
    candidates.find((candidate) => branding.languages.includes(candidate)) ??
    branding.defaultLanguage;
  locale.value =
    tags.find((tag) => tag.startsWith(`${language}-`)) ?? (language === "en" ? "en-GB" : language);
  return language;
}

/** Translates a key, which must occur in the code as a string literal. */
export function t(key: Key, values?: Values): string {
  const message = WIDGET_TEXTS[language]?.[key] ?? key;
  if (typeof message === "string") return message;
  return new IntlMessageFormat(message, language).format(values) as string;
}
