/** Tells the site's worker which files the app consists of. */
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "vite";

const PLACE = 'const BUILD = { version: "", files: [] };';
// Large, and of no use at a door without a network.
const LEFT_OUT = /coast-|virtual_cities|maplibre|MapView|MapMarkers|PointMap/;

export function worker(out: string): Plugin {
  return {
    name: "worker",
    apply: "build",
    writeBundle(_options, bundle) {
      const files = Object.values(bundle)
        .filter(({ fileName }) => fileName.startsWith("assets/") && !LEFT_OUT.test(fileName))
        .map(({ fileName }) => `/${fileName}`)
        .sort();
      const version = createHash("sha256").update(files.join()).digest("hex").slice(0, 12);
      const path = join(out, "sw.js");
      const source = readFileSync(path, "utf8");
      if (!source.includes(PLACE)) throw new Error(`sw.js has no line ${PLACE}`);
      const build = `const BUILD = ${JSON.stringify({ version, files })};`;
      writeFileSync(path, source.replace(PLACE, build));
    },
  };
}
