/**
 * Takes screenshots of the emails that `make emails` wrote: light, dark and without images, on a
 * phone and on a desktop.
 *
 * Usage: node build/email-screens.js DIRECTORY
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { chromium } from "@playwright/test";

const WIDTHS = [390, 1440];
const MODES = ["light", "dark", "no-images"];

const [directory] = process.argv.slice(2);
const names = readdirSync(directory)
  .filter((file) => file.endsWith(".html") && file !== "index.html")
  .map((file) => file.replace(/\.html$/, ""));
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
});
for (const width of WIDTHS) {
  for (const mode of MODES) {
    const colorScheme = mode === "dark" ? "dark" : "light";
    const page = await browser.newPage({ viewport: { width, height: 400 }, colorScheme });
    for (const name of names) {
      const html = readFileSync(join(directory, `${name}.html`), "utf8");
      const hasImages = html.includes('src="data:');
      if (mode === "no-images" && !hasImages) continue;
      await page.setContent(
        mode === "no-images" ? html.replace(/src="data:[^"]*"/g, 'src="cid:blocked"') : html,
      );
      const path = join(directory, "screens", `${name}.${width}.${mode}.png`);
      await page.screenshot({ path, fullPage: true });
    }
    await page.close();
  }
}
await browser.close();
