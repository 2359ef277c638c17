/**
 * A pseudo-locale for tests: accented English with every word 40% longer.
 *
 * Tests intercept the request for the English translations, so they run against the production
 * build and the pseudo-locale is never shipped.
 */
import { TYPE, type MessageFormatElement } from "@formatjs/icu-messageformat-parser";
import type { Page } from "@playwright/test";

// A translation as precompiled by build/messages.ts.
type Message = string | MessageFormatElement[];

const PLAIN = "aceginosuyACEGINOSUY";
const ACCENTED = "áçéğíñóśúýÁÇÉĞÍÑÓŚÚÝ";
const GROWTH = 0.4;

function localizeWord(plain: string): string {
  const accented = plain.replace(/[a-z]/gi, (letter) => ACCENTED[PLAIN.indexOf(letter)] ?? letter);
  return accented + "é".repeat(Math.ceil(plain.length * GROWTH));
}

function localizeText(text: string): string {
  return text.replace(/\p{L}+/gu, localizeWord);
}

function localizeElement(element: MessageFormatElement): MessageFormatElement {
  if (element.type === TYPE.literal) {
    return { ...element, value: localizeText(element.value) };
  }
  if (element.type !== TYPE.plural && element.type !== TYPE.select) return element;
  const options = Object.entries(element.options).map(([name, option]) => [
    name,
    { ...option, value: option.value.map(localizeElement) },
  ]);
  return { ...element, options: Object.fromEntries(options) };
}

/** Converts a message to the pseudo-locale, preserving its placeholders. */
function localizeMessage(message: Message): Message {
  return typeof message === "string" ? localizeText(message) : message.map(localizeElement);
}

/** Replaces the page's English translations with the pseudo-locale. */
export async function enablePseudoLocale(page: Page): Promise<void> {
  await page.route(/\/assets\/en-[^/]+\.js$/, async (route) => {
    const script = await (await route.fetch()).text();
    const { default: english } = await import(`data:text/javascript,${encodeURIComponent(script)}`);
    const messages = Object.entries<Message>(english).map(([key, text]) => [
      key,
      localizeMessage(text),
    ]);
    const body = `export default ${JSON.stringify(Object.fromEntries(messages))}`;
    await route.fulfill({ contentType: "text/javascript", body });
  });
}
