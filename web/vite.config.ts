import { readdirSync, readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { brotliCompress, gzip } from "node:zlib";
import vue from "@vitejs/plugin-vue";
import { defineConfig } from "vitest/config";
import type { Plugin } from "vite";
import { cities } from "./build/cities.ts";
import { coasts } from "./build/coasts.ts";
import { messages } from "./build/messages.ts";
import { worker } from "./build/worker.ts";

const GATEWAY = process.env.GATEWAY ?? "http://localhost:8080";
const OUT = join(import.meta.dirname, "../services/frontend/files");
const LANGUAGES = join(import.meta.dirname, "src/languages");
// What two pages need is smaller than the headers of a file of its own; but for what draws maps.
const SHARED = /\/src\/(?!events\/map\/(?!spots|source|lazy|MapUnavailable))/;
const COMPRESSED = /\.(m?js|css|svg|webmanifest)$/;

/** Writes what can be compressed twice more, so that nobody does it for each request. */
function precompressed(): Plugin {
  return {
    name: "precompressed",
    apply: "build",
    async closeBundle() {
      const names = readdirSync(OUT, { recursive: true, encoding: "utf8" });
      const compress = async (name: string) => {
        const path = join(OUT, name);
        const content = await readFile(path);
        await writeFile(`${path}.br`, await promisify(brotliCompress)(content));
        await writeFile(`${path}.gz`, await promisify(gzip)(content));
      };
      await Promise.all(names.filter((name) => COMPRESSED.test(name)).map(compress));
    },
  };
}

/** Writes what the site is, in each language, for pages that say nothing of their own. */
function summaries(): Plugin {
  return {
    name: "summaries",
    apply: "build",
    generateBundle() {
      const found = readdirSync(LANGUAGES).map((name) => {
        const messages = JSON.parse(readFileSync(join(LANGUAGES, name), "utf8"));
        return [name.slice(0, 2), messages["site.summary"]];
      });
      const source = JSON.stringify(Object.fromEntries(found));
      this.emitFile({ type: "asset", fileName: "summaries.json", source });
    },
  };
}

/** Writes which scripts each page and language needs, so that they are asked for with the page. */
function scripts(): Plugin {
  const routes = readFileSync(join(import.meta.dirname, "src/routes.ts"), "utf8");
  const pages = routes.matchAll(/path: "([^"?]*)[^}]*?import\("@([^"]+)"\)/g);
  return {
    name: "scripts",
    apply: "build",
    generateBundle(_options, bundle) {
      const chunks = Object.values(bundle).filter((one) => one.type === "chunk");
      const known = chunks
        .filter((one) => one.isEntry)
        .flatMap((one) => [one.fileName, ...one.imports]);
      const needed = (source: string) => {
        const found = new Set(chunks.filter((one) => one.facadeModuleId?.endsWith(source)));
        for (const chunk of found) {
          for (const one of chunks) {
            if (!chunk.imports.includes(one.fileName) || known.includes(one.fileName)) continue;
            found.add(one);
          }
        }
        return [...found].map((one) => `/${one.fileName}`);
      };
      const source = JSON.stringify({
        pages: Object.fromEntries([...pages].map(([, path, file = ""]) => [path, needed(file)])),
        languages: Object.fromEntries(
          readdirSync(LANGUAGES).map((name) => [name.slice(0, 2), needed(`/languages/${name}`)]),
        ),
      });
      this.emitFile({ type: "asset", fileName: "scripts.json", source });
    },
  };
}

export default defineConfig({
  plugins: [
    vue(),
    messages(LANGUAGES),
    coasts(),
    cities(),
    summaries(),
    scripts(),
    worker(OUT),
    precompressed(),
  ],
  resolve: { alias: { "@": join(import.meta.dirname, "src") } },
  // Inlined files would need their own words in the content security policy.
  build: {
    outDir: OUT,
    emptyOutDir: true,
    target: "es2023",
    assetsInlineLimit: 0,
    // All of it is smaller than what a second question costs.
    cssCodeSplit: false,
    modulePreload: { polyfill: false },
    // The map is asked for where one is looked at.
    chunkSizeWarningLimit: 1_200,
    rolldownOptions: {
      checks: { pluginTimings: false },
      output: {
        codeSplitting: { groups: [{ name: "shared", test: SHARED, minShareCount: 2 }] },
      },
    },
  },
  server: { proxy: { "/api": { target: GATEWAY, ws: true }, "/tonight.json": GATEWAY } },
  // Only what Vite reads itself is without its parser, as in the built app.
  test: { include: ["tests/**/*.test.ts"], server: { deps: { inline: ["intl-messageformat"] } } },
});
