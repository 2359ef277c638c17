/** Parses messages that have places at build time: readers need no parser, nor wait for it. */
import { createRequire } from "node:module";
import { parse } from "@formatjs/icu-messageformat-parser";
import type { Plugin } from "vite";

const PARSER = "@formatjs/icu-messageformat-parser";

/**
 * Has each message with places in the language files as its syntax tree, the others as text.
 *
 * In development and tests as well, so that they try what readers get.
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
      const found = Object.entries<string>(JSON.parse(code)).map(([key, text]) => [
        key,
        text.includes("{") ? parse(text, { ignoreTag: true }) : text,
      ]);
      return { code: JSON.stringify(Object.fromEntries(found)), map: null };
    },
  };
}
