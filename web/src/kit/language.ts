/** Translations, stored as ICU messages in one file per language. */
import type { MessageFormatElement } from "@formatjs/icu-messageformat-parser";
import { IntlMessageFormat } from "intl-messageformat";
import { computed, ref, shallowRef } from "vue";
import { branding } from "@/kit/branding";
import { getCookie, setCookie } from "@/kit/cookies";

export const SUPPORTED_LANGUAGES = {
  en: "English",
  it: "Italiano",
  de: "Deutsch",
  es: "Español",
  fr: "Français",
};
export type Language = keyof typeof SUPPORTED_LANGUAGES;
/** The names of the languages that the installation offers, in the order of the menu. */
export const LANGUAGES: Partial<Record<Language, string>> = Object.fromEntries(
  (branding.languages ?? Object.keys(SUPPORTED_LANGUAGES)).map((code) => [
    code,
    SUPPORTED_LANGUAGES[code as Language],
  ]),
);
export const hasLanguageChoice = Object.keys(LANGUAGES).length > 1;
export type Key = keyof typeof import("@/languages/en.json");
/** Plain strings, or syntax trees for messages with placeholders. See build/messages.ts. */
type Messages = Record<Key, string | MessageFormatElement[]>;
export type Values = Record<string, string | number>;

const DEFAULT_LANGUAGE = branding.defaultLanguage as Language;
const COOKIE_NAME = "language";
const files = import.meta.glob<Messages>("../languages/*.json", { import: "default" });
const formats = new Map<string, IntlMessageFormat>();
const messages = shallowRef<Partial<Messages>>({});

/** The language of the page. */
export const language = ref(DEFAULT_LANGUAGE);
/** The locale for dates and numbers: the browser's variant of the language, such as `en-IE`. */
export const locale = computed(
  () =>
    deviceLocales().find((tag) => tag.startsWith(`${language.value}-`)) ??
    (language.value === "en" ? "en-GB" : language.value),
);

/** Returns the browser's language tags, without those that `Intl` rejects, such as `en-US@posix`. */
function deviceLocales(): string[] {
  const tags = navigator.languages?.length ? navigator.languages : [navigator.language];
  return tags.flatMap((tag) => {
    try {
      return Intl.getCanonicalLocales(tag);
    } catch {
      return [];
    }
  });
}

export function isLanguage(text: unknown): text is Language {
  return typeof text === "string" && Object.hasOwn(LANGUAGES, text);
}

/** Returns the saved language, or the browser's first offered language, or the default. */
export function preferredLanguage(): Language {
  const candidates = [getCookie(COOKIE_NAME), ...deviceLocales().map((tag) => tag.slice(0, 2))];
  return candidates.find(isLanguage) ?? DEFAULT_LANGUAGE;
}

/** Loads a language's translations, switches the page to that language and saves the choice. */
export async function setLanguage(newLanguage: Language): Promise<void> {
  if (newLanguage === language.value && "skip" in messages.value) return;
  const file = files[`../languages/${newLanguage}.json`];
  if (!file) throw new Error(`no translations for ${newLanguage}`);
  messages.value = await file();
  formats.clear();
  language.value = newLanguage;
  document.documentElement.lang = newLanguage;
  setCookie(COOKIE_NAME, newLanguage);
}

/** Translates a key built at run time. Returns `fallback` if the key does not exist. */
export function tOr(key: string, fallback: string): string {
  return key in messages.value ? t(key as Key) : fallback;
}

/** Normalizes text for searching by trimming it, lowercasing it and removing accents. */
export function searchKey(text: string): string {
  return text.trim().toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
}

/** Translates a key into the current language, filling `values` and the `{site}` name in. */
export function t(key: Key, values?: Values): string {
  const message = messages.value[key] ?? key;
  if (typeof message === "string") return message;
  let format = formats.get(key);
  if (!format) {
    format = new IntlMessageFormat(message, language.value);
    formats.set(key, format);
  }
  return format.format({ site: branding.name, ...values }) as string;
}
