/** Gives a page a minimal map style, because the test installation has no tile server. */
import type { Page } from "@playwright/test";

export async function enableMap(page: Page): Promise<void> {
  await page.addInitScript(() => {
    const meta = Object.assign(document.createElement("meta"), {
      name: "map",
      content: `${location.origin}/map/style.json`,
    });
    // The first state change happens after parsing, but before the app's modules run.
    document.addEventListener("readystatechange", () => document.head.prepend(meta));
  });
  await page.route("**/map/style.json", (route) => {
    const tiles = [route.request().url().replace("style.json", "tiles/{z}/{x}/{y}")];
    return route.fulfill({
      json: {
        version: 8,
        sources: { streets: { type: "vector", tiles, attribution: "© Example Maps" } },
        layers: [{ id: "roads", type: "line", source: "streets", "source-layer": "roads" }],
      },
    });
  });
  await page.route("**/map/tiles/**", (route) => route.fulfill({ body: "" }));
}
