/** Vite plugin that precompiles ICU messages, so the browser does not need the parser. */
import { createRequire } from "node:module";
import { parse } from "@formatjs/icu-messageformat-parser";
import type { Plugin } from "vite";

const PARSER = "@formatjs/icu-messageformat-parser";

/** Returns the syntax tree of a message that has placeholders, and any other message unchanged. */
export function compileMessage(text: string) {
  return text.includes("{") ? parse(text, { ignoreTag: true }) : text;
}

/**
 * Replaces each translation that has placeholders with its syntax tree.
 *
 * The plugin also runs in development and tests, so they behave like production.
 */
export function messages(folder: string): Plugin {
  return {
    name: "messages",
    enforce: "pre",
    resolveId(source, importer) {
      if (source !== PARSER || !importer?.includes("/intl-messageformat/")) return undefined;
      return createRequire(import.meta.url).resolve(`${PARSER}/no-parser.js`);
    },
    transform(code, id) {
      if (!id.startsWith(folder)) return undefined;
      const entries = Object.entries<string>(JSON.parse(code)).map(([key, text]) => [
        key,
        compileMessage(text),
      ]);
      return { code: JSON.stringify(Object.fromEntries(entries)), map: null };
    },
  };
}
