/** Tests the city selector, the rows of the home page and the Explore filters. */
import { expect, test } from "@playwright/test";
import { visit, waitUntilLoaded } from "./kit/pages";

test("the home page remembers the city and shows each of its events once", async ({ page }) => {
  await page.setViewportSize({ width: 1440, height: 4000 });
  await visit(page, "member", "");
  const response = await page.request.get("/api/events/search?facets=cities&limit=1");
  const city = (await response.json()).facets.cities[0].value;
  await page.getByRole("combobox", { name: "City" }).selectOption(city);
  await page.reload();
  await expect(page.getByRole("heading", { level: 2 }).first()).toHaveText("For you");
  await waitUntilLoaded(page);
  await expect(page.locator(".skeleton")).toHaveCount(0);
  await expect(page.locator("article", { hasNotText: city })).toHaveCount(0);
  const ids = await page.locator("article h3 a").evaluateAll((links) => links.map(({ id }) => id));
  expect(ids.length).toBeGreaterThan(5);
  expect(new Set(ids).size).toBe(ids.length);
});

test("the filter sheet on a phone filters by date", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  const response = await page.request.get("/api/events/search?sortBy=date&sortOrder=desc&limit=1");
  const { title, nightOf } = (await response.json()).items[0];
  await page.goto("/en/explore");
  await page.getByRole("button", { name: "Filters" }).click();
  await page.getByLabel("Pick a date").fill(nightOf);
  await page.getByRole("button", { name: /^Show \d events?$/ }).click();
  await expect(page.getByRole("dialog")).toBeHidden();
  await expect(page.getByRole("link", { name: title })).toBeVisible();
});

test("an event page loads more events of its organizer after scrolling", async ({ page }) => {
  // Every organization in the demo has several upcoming events.
  const response = await page.request.get("/api/events/search?other=popular&limit=1");
  const { slug, organizer } = (await response.json()).items[0];
  await page.setViewportSize({ width: 390, height: 700 });
  await page.goto(`/en/events/${slug}`);
  await waitUntilLoaded(page);
  await page.getByRole("link", { name: organizer.name }).last().scrollIntoViewIfNeeded();
  const more = page.getByRole("region", { name: `More from ${organizer.name}` });
  await expect(more.getByRole("article").first()).toBeVisible();
});
