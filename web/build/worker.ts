/** Vite plugin that writes the list of files to precache into the service worker. */
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "vite";

const PLACEHOLDER = 'const BUILD = { version: "", files: [] };';
// The map is large, and is not needed to show tickets offline.
const NOT_PRECACHED = /maplibre|MapView|MapFrame|PointMap/;
// Few users can open the admin pages, and the pages are of no use offline.
const ADMIN_PAGE = /\/src\/admin\/.*Page\.vue$/;

export function worker(outDir: string): Plugin {
  return {
    name: "worker",
    apply: "build",
    writeBundle(_options, bundle) {
      const files = Object.values(bundle)
        .filter(({ fileName }) => fileName.startsWith("assets/") && !NOT_PRECACHED.test(fileName))
        .filter(
          (output) => output.type !== "chunk" || !ADMIN_PAGE.test(output.facadeModuleId ?? ""),
        )
        .map(({ fileName }) => `/${fileName}`)
        .sort();
      const version = createHash("sha256").update(files.join()).digest("hex").slice(0, 12);
      const path = join(outDir, "sw.js");
      const source = readFileSync(path, "utf8");
      if (!source.includes(PLACEHOLDER)) throw new Error(`sw.js has no line ${PLACEHOLDER}`);
      const build = `const BUILD = ${JSON.stringify({ version, files })};`;
      writeFileSync(path, source.replace(PLACEHOLDER, build));
    },
  };
}
