/**
 * Converts the fonts of the demo's flyers from WOFF2, which Typst cannot read, to TrueType.
 *
 * Usage: node build/flyer-fonts.js OUTPUT_DIRECTORY
 */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { decompress } from "wawoff2";

const FACES = {
  anton: ["400-normal"],
  "bowlby-one": ["400-normal"],
  "instrument-serif": ["400-normal", "400-italic"],
  "krona-one": ["400-normal"],
  limelight: ["400-normal"],
  "permanent-marker": ["400-normal"],
  "pirata-one": ["400-normal"],
  poppins: ["400-normal", "700-normal"],
  shrikhand: ["400-normal"],
  silkscreen: ["400-normal"],
  "space-mono": ["700-normal"],
  yellowtail: ["400-normal"],
};

const outputDirectory = process.argv[2];
mkdirSync(outputDirectory, { recursive: true });

for (const [family, faces] of Object.entries(FACES)) {
  const source = join("node_modules", "@fontsource", family);
  for (const face of faces) {
    const name = `${family}-latin-${face}`;
    const font = await decompress(readFileSync(join(source, "files", `${name}.woff2`)));
    writeFileSync(join(outputDirectory, `${name}.ttf`), font);
  }
  copyFileSync(join(source, "LICENSE"), join(outputDirectory, `${family}.LICENSE`));
}
