/** What people read: messages in ICU's form, one file per language. */
import type { MessageFormatElement } from "@formatjs/icu-messageformat-parser";
import { IntlMessageFormat } from "intl-messageformat";
import { computed, ref, shallowRef } from "vue";
import { chosen, keep } from "@/kit/choices";

export const LANGUAGES = {
  en: "English",
  it: "Italiano",
  de: "Deutsch",
  es: "Español",
  fr: "Français",
};
export type Language = keyof typeof LANGUAGES;
export type Key = keyof typeof import("@/languages/en.json");
/** Messages with places are syntax trees, the others text: build/messages.ts. */
type Messages = Record<Key, string | MessageFormatElement[]>;
export type Values = Record<string, string | number>;

const CHOICE = "language";
const FORMS = { en: "en-GB", it: "it", de: "de", es: "es", fr: "fr" };
const files = import.meta.glob<Messages>("../languages/*.json", { import: "default" });
const formats = new Map<string, IntlMessageFormat>();
const messages = shallowRef<Partial<Messages>>({});

/** The language of the page. */
export const language = ref<Language>("en");
/** The reader's own form of it, by which dates and numbers are written: `en-IE`, say. */
export const locale = computed(
  () =>
    navigator.languages.find((one) => one.startsWith(`${language.value}-`)) ??
    FORMS[language.value],
);

export function isLanguage(text: unknown): text is Language {
  return typeof text === "string" && text in LANGUAGES;
}

/** Returns the language to begin with: chosen before, else the browser's first that there is. */
export function preferred(): Language {
  const known = [chosen(CHOICE), ...navigator.languages.map((one) => one.slice(0, 2))];
  return known.find(isLanguage) ?? "en";
}

/** Turns the page to a language, once its words are here. */
export async function speak(wanted: Language): Promise<void> {
  if (wanted === language.value && "skip" in messages.value) return;
  const file = files[`../languages/${wanted}.json`];
  if (!file) throw new Error(`no words for ${wanted}`);
  messages.value = await file();
  formats.clear();
  language.value = wanted;
  document.documentElement.lang = wanted;
  keep(CHOICE, wanted);
}

/** Returns the message of a key that is made of what a service says, or `other` where there is none. */
export function tOr(key: string, other: string): string {
  return key in messages.value ? t(key as Key) : other;
}

/** Returns a text as it is compared in a search: without capitals, accents and outer spaces. */
export function searchKey(text: string): string {
  return text.trim().toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
}

/** Returns a message in the page's language; `values` fill its places, if it has any. */
export function t(key: Key, values?: Values): string {
  const message = messages.value[key] ?? key;
  if (typeof message === "string") return message;
  let format = formats.get(key);
  if (!format) {
    format = new IntlMessageFormat(message, language.value);
    formats.set(key, format);
  }
  return format.format(values) as string;
}
