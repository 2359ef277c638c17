/**
 * Converts the Fontsource packages for ticket PDFs from WOFF2, which Typst cannot read, to TrueType.
 *
 * Usage: node build/ticket-fonts.js OUTPUT_DIRECTORY
 * To support another script, add its Noto package to the devDependencies.
 */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { decompress } from "wawoff2";

const FONT_PACKAGE = /^@fontsource(-variable)?\/(dejavu-|noto-|unifontex|vazirmatn)/;
const UPRIGHT_FONT = /(-wght|-400|^dejavu-.*-700)-normal\.woff2$/;
// Most packages repeat these subsets of Noto Sans.
const REPEATED_SUBSET = /^(noto-(sans|serif)-[\w-]+|vazirmatn)-(latin|cyrillic|vietnamese)-/;
// Noto Emoji also comes as one complete file, which keeps emoji sequences together.
const EMOJI_SUBSET = /^noto-emoji-\d/;

const outputDirectory = process.argv[2];
const { devDependencies } = JSON.parse(readFileSync("package.json", "utf8"));

/** Returns the subdirectory for a font file. Of equally suitable fonts, Typst uses the first. */
function priorityGroup(file) {
  if (file.startsWith("noto-sans-latin-wght")) return "1-latin";
  return file.startsWith("noto-sans-sc-") ? "2-chinese" : "3-other";
}

for (const name of Object.keys(devDependencies).filter((name) => FONT_PACKAGE.test(name))) {
  const source = join("node_modules", name);
  for (const file of readdirSync(join(source, "files"))) {
    if (!UPRIGHT_FONT.test(file) || REPEATED_SUBSET.test(file) || EMOJI_SUBSET.test(file)) continue;
    const directory = join(outputDirectory, priorityGroup(file));
    const font = await decompress(readFileSync(join(source, "files", file)));
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, file.replace(".woff2", ".ttf")), font);
  }
  copyFileSync(join(source, "LICENSE"), join(outputDirectory, `${basename(name)}.LICENSE`));
}
