/** Tests maps, their fallback, and venue entry in the event editor. */
import { expect, test, type Locator, type Page } from "@playwright/test";
import { violations } from "./kit/axe";
import { enableMap } from "./kit/map";
import { visit } from "./kit/pages";

const mapOf = (page: Page) => page.getByRole("region", { name: "Map", exact: true });
const mapToggle = (page: Page) => page.getByRole("link", { name: "Map", exact: true });
const field = (page: Page, label: string) => page.getByLabel(label, { exact: true });

function markers(page: Page) {
  return page.getByRole("list", { name: "Venues on the map" }).getByRole("button");
}

test("without a map style, pages show directions and no map", async ({ page }) => {
  await visit(page, "visitor", "explore?view=map");
  await expect(mapToggle(page).or(mapOf(page))).toHaveCount(0);
  await visit(page, "visitor", "EVENT");
  await expect(page.getByRole("link", { name: /directions/i }).first()).toBeVisible();
  await expect(mapOf(page)).toHaveCount(0);
});

test.describe("with a map style", () => {
  test.use({ viewport: { width: 1440, height: 900 } });
  test.beforeEach(({ page }) => enableMap(page));

  for (const resource of ["map/style.json", "map/tiles/**", "MapView-*.js"]) {
    test(`the map disappears if ${resource} is unreachable`, async ({ page }) => {
      await page.route(`**/${resource}`, (route) => route.abort());
      await page.goto("/en/explore");
      await mapToggle(page).click();
      await expect(mapToggle(page).or(mapOf(page))).toHaveCount(0);
      await expect(page.locator("article").first()).toBeVisible();
    });
  }

  test("markers and the result list highlight each other", async ({ page }) => {
    await page.goto("/en/explore?view=map&query=Disco+Amarena");
    const link = page.locator("article h3 a").first();
    await link.focus();
    const marker = markers(page).and(page.locator(".picked"));
    await marker.press("Enter");
    await expect(link).toBeFocused();
    await expect(page.getByText("© Example Maps")).toBeVisible();
    expect(await violations(page)).toEqual([]);
  });

  test("searching after panning the map lists the nearest events first", async ({ page }) => {
    await page.goto("/en/explore?view=map&cities=Berlin;Bologna");
    await expect(markers(page)).toHaveCount(2);
    const box = await mapOf(page).boundingBox();
    if (!box) throw new Error("the map has no size");
    // Drag the map downwards to centre it further north.
    await page.mouse.move(box.x + box.width / 2, box.y + box.height * 0.2);
    await page.mouse.down();
    await page.mouse.move(box.x + box.width / 2, box.y + box.height * 0.6, { steps: 5 });
    await page.mouse.up();
    await page.getByRole("button", { name: "Search this area" }).click();
    await expect(page).toHaveURL(/near=\d+/);
    await expect(page.locator("article").first()).toContainText("Berlin");
  });

  async function isOnMap(page: Page, marker: Locator): Promise<boolean> {
    const map = await mapOf(page).boundingBox();
    const box = await marker.boundingBox();
    if (!map || !box) return false;
    return box.x >= map.x && box.x + box.width <= map.x + map.width && box.y >= map.y;
  }

  test("on a phone the map loads on demand and keeps focused markers visible", async ({ page }) => {
    await page.setViewportSize({ width: 320, height: 640 });
    const loaded: string[] = [];
    page.on("request", (request) => loaded.push(request.url()));
    await visit(page, "visitor", "explore");
    expect(loaded.filter((url) => /maplibre|MapFrame|\/map\//.test(url))).toEqual([]);
    await mapToggle(page).click();
    const first = markers(page).first();
    await expect(first).toBeVisible();
    for (const marker of await markers(page).all()) expect(await isOnMap(page, marker)).toBe(true);
    while (await isOnMap(page, first)) await mapOf(page).press("ArrowRight", { delay: 50 });
    await page.keyboard.press("Tab");
    await expect(first).toBeFocused();
    await expect.poll(() => isOnMap(page, first)).toBe(true);
  });

  test("an event's pin can be set by coordinates, arrow keys or a click", async ({ page }) => {
    await visit(page, "organization", "events/new");
    await field(page, "City").fill("Rimini");
    await page.getByText("Coordinates (optional)").press("Enter");
    const longitude = async () => Number(await field(page, "Longitude").inputValue());
    // Zooming must not set the coordinates.
    await page.getByRole("button", { name: "Zoom in" }).click();
    await expect(field(page, "Latitude")).toHaveValue("");
    await field(page, "Latitude").fill("44.0678");
    await field(page, "Longitude").fill("12.5695");
    await mapOf(page).press("ArrowRight");
    await expect.poll(longitude).toBeGreaterThan(12.57);
    await mapOf(page).click({ position: { x: 20, y: 100 } });
    await expect.poll(longitude).toBeLessThan(12.569);
  });
});

test("a venue can be found by address, saved, reused and deleted", async ({ page }) => {
  const name = `Sala ${Date.now()}`;
  const items = [{ name, road: "Rua Nova", city: "Lisbon", lat: 38.72, lon: -9.14 }];
  const searches: string[] = [];
  await page.route("**/api/events/addresses*", (route) => {
    searches.push(...new URL(route.request().url()).searchParams.getAll("address"));
    return route.fulfill({ json: { status: "ok", items, attribution: "© OpenStreetMap" } });
  });
  await visit(page, "organization", "events/new");
  await field(page, "Find a venue or address").pressSequentially("Sala\n");
  await page.getByRole("button", { name }).click();
  expect(searches).toEqual(["Sala"]);
  await expect(field(page, "Time zone")).toHaveValue("Europe/Lisbon");
  await page.getByRole("button", { name: "Save venue for next time" }).click();
  await expect(page.getByText("In your saved venues")).toBeVisible();
  await field(page, "Saved venues").selectOption("New venue");
  await expect(field(page, "City")).toHaveValue("");
  await field(page, "Saved venues").selectOption(`${name}, Rua Nova, Lisbon`);
  await expect(field(page, "Street address")).toHaveValue("Rua Nova");

  await page.goto("/en/organizer/settings");
  await page.getByRole("button", { name: `Edit venue: ${name}` }).click();
  await field(page, "Street address").fill("Rua Velha");
  expect(await violations(page)).toEqual([]);
  await page.getByRole("button", { name: "Save venue" }).click();
  await expect(page.getByRole("listitem").filter({ hasText: name })).toContainText("Rua Velha");
  await page.getByRole("button", { name: `Delete venue: ${name}` }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete venue" }).click();
  await expect(page.getByText(name)).toHaveCount(0);
});

test.describe("with the browser in the New York time zone", () => {
  test.use({ timezoneId: "America/New_York" });

  test("a city gets its listed name, and sets the time zone unless it is set manually", async ({
    page,
  }) => {
    await visit(page, "organization", "events/new");
    const city = field(page, "City");
    const zone = field(page, "Time zone");
    await city.fill("London");
    await expect(zone).toHaveValue("Europe/London");
    await page.getByRole("button", { name: "London, Canada" }).click();
    await expect(zone).toHaveValue("America/Toronto");
    await page.getByRole("button", { name: "Use city centre" }).click();
    await expect(field(page, "Longitude")).toHaveValue(/^-81\.2/);
    for (const label of ["Latitude", "Longitude"]) await field(page, label).clear();
    await city.fill("München");
    await city.blur();
    await expect(city).toHaveValue("Munich");
    await expect(zone).toHaveValue("Europe/Berlin");
    await page.getByRole("button", { name: "City not listed" }).click();
    await expect(city).toHaveValue("München");
    await city.fill("Xyzzy");
    await city.blur();
    await expect(city).toHaveAccessibleDescription("Check the time zone: America/New York");
    await field(page, "Latitude").fill("38.72");
    await field(page, "Longitude").fill("-9.14");
    await expect(zone).toHaveValue("Europe/Lisbon");
    await page.getByText(/^Time zone .* and end date$/).click();
    await zone.selectOption("Europe/London");
    await field(page, "Title").fill("Fado by another clock");
    await expect(page).toHaveURL(/draft=/);
    await expect(page.getByText("Saved", { exact: true })).toBeVisible();
    const zoneResponse = page.waitForResponse(/near=38.72/);
    await page.reload();
    await (await zoneResponse).finished();
    await expect(city).toHaveAccessibleDescription("Time zone: Europe/London");
  });
});
