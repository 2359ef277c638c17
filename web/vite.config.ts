import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { brotliCompress, gzip } from "node:zlib";
import vue from "@vitejs/plugin-vue";
import { defineConfig } from "vitest/config";
import type { Plugin } from "vite";
import { messages } from "./build/messages.ts";
import { widget } from "./build/widget.ts";
import { worker } from "./build/worker.ts";

const GATEWAY = process.env.GATEWAY ?? "http://localhost:8080";
const OUT = join(import.meta.dirname, "../services/frontend/files");
const LANGUAGES = join(import.meta.dirname, "src/languages");
// Modules used by several pages are small, so they share one chunk. Map rendering stays separate.
const SHARED = /\/src\/(?!events\/map\/(?!spots|source|lazy|directions))/;
// Visitors never need the code that only the workspace, the editor and the settings have in common.
const ORGANIZER_CODE =
  /\/src\/(workspace|events\/(editor|venues)|ticketing\/sales|users\/profile|moderation\/audit)\//;
// The sign-in forms and the tickets, with their QR code library, load with the pages that show them.
const BUYER_CODE = /\/src\/(users\/sign-in\/|ticketing\/(tickets\/|orders\/ownOrder))/;
// Only door devices need the scanner and its IndexedDB library.
const DOOR_CODE = /\/src\/ticketing\/(scanner|check-in|box-office)\//;
const ADMIN_CODE = /\/src\/admin\//;
const COMPRESSED = /\.(m?js|css|svg|webmanifest)$/;

/** Writes Brotli and gzip copies of text assets, so the server need not compress per request. */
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

/** Writes texts.json with the translations, for the HTML that the frontend service renders. */
function texts(): Plugin {
  return {
    name: "texts",
    apply: "build",
    generateBundle() {
      const entries = readdirSync(LANGUAGES).map((name) => [
        name.slice(0, 2),
        JSON.parse(readFileSync(join(LANGUAGES, name), "utf8")),
      ]);
      const source = JSON.stringify(Object.fromEntries(entries));
      this.emitFile({ type: "asset", fileName: "texts.json", source });
    },
  };
}

/** Derives a style scope from a component's path, as services/frontend does for its HTML. */
function componentIdGenerator(path: string): string {
  return createHash("sha256").update(path).digest("hex").slice(0, 8);
}

/** Writes scripts.json, which lists the scripts to preload for each page and language. */
function scripts(): Plugin {
  const routes = readFileSync(join(import.meta.dirname, "src/routes.ts"), "utf8");
  const pages = routes.matchAll(/path: "([^"?]*)[^}]*?import\("@([^"]+)"\)/g);
  return {
    name: "scripts",
    apply: "build",
    generateBundle(_options, bundle) {
      const chunks = Object.values(bundle).filter((output) => output.type === "chunk");
      const entryFiles = chunks
        .filter((output) => output.isEntry)
        .flatMap((output) => [output.fileName, ...output.imports]);
      const scriptsFor = (source: string) => {
        const required = new Set(
          chunks.filter((output) => output.facadeModuleId?.endsWith(source)),
        );
        for (const chunk of required) {
          for (const output of chunks) {
            if (!chunk.imports.includes(output.fileName) || entryFiles.includes(output.fileName))
              continue;
            required.add(output);
          }
        }
        return [...required].map((output) => `/${output.fileName}`);
      };
      const source = JSON.stringify({
        pages: Object.fromEntries(
          [...pages].map(([, path, file = ""]) => [path, scriptsFor(file)]),
        ),
        languages: Object.fromEntries(
          readdirSync(LANGUAGES).map((name) => [
            name.slice(0, 2),
            scriptsFor(`/languages/${name}`),
          ]),
        ),
      });
      this.emitFile({ type: "asset", fileName: "scripts.json", source });
    },
  };
}

export default defineConfig({
  plugins: [
    vue({ features: { componentIdGenerator } }),
    messages(LANGUAGES),
    texts(),
    scripts(),
    widget(),
    worker(OUT),
    precompressed(),
  ],
  resolve: { alias: { "@": join(import.meta.dirname, "src") } },
  // Assets are not inlined, because the Content Security Policy would have to allow data URLs.
  build: {
    outDir: OUT,
    emptyOutDir: true,
    target: "es2023",
    assetsInlineLimit: 0,
    // The whole stylesheet is small enough that splitting it is not worth another request.
    cssCodeSplit: false,
    modulePreload: { polyfill: false },
    // The map chunk is large, but it is loaded only when a map is shown.
    chunkSizeWarningLimit: 1_200,
    rolldownOptions: {
      checks: { pluginTimings: false },
      output: {
        codeSplitting: {
          groups: [
            {
              name: "shared",
              test: (id) =>
                SHARED.test(id) &&
                ![ORGANIZER_CODE, BUYER_CODE, DOOR_CODE, ADMIN_CODE].some((code) => code.test(id)),
              minShareCount: 2,
            },
          ],
        },
      },
    },
  },
  server: {
    proxy: {
      "/api": { target: GATEWAY, ws: true },
      "/tonight.json": GATEWAY,
      "/legal.json": GATEWAY,
      "/widget": GATEWAY,
    },
  },
  // Inline intl-messageformat so that Vite removes its parser, as in the production build.
  test: { include: ["tests/**/*.test.ts"], server: { deps: { inline: ["intl-messageformat"] } } },
});
