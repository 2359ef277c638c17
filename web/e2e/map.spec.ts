/** Tests the map on the Explore page and the location picker in the event editor. */
import { expect, test, type Locator, type Page } from "@playwright/test";
import { visit } from "./kit/pages";

function markers(page: Page) {
  return page.getByRole("list", { name: "Places on the map" }).getByRole("button");
}

test.describe("on a wide screen", () => {
  test.use({ viewport: { width: 1440, height: 900 } });

  test("activating a marker by keyboard focuses its event in the list", async ({ page }) => {
    const requestedHosts: string[] = [];
    page.on("request", (request) => requestedHosts.push(new URL(request.url()).host));
    await page.goto("/en/explore?cities=Napoli");
    const marker = markers(page).first();
    await marker.press("Enter");
    const link = page.locator("article h3 a:focus");
    await expect(link).toBeVisible();
    await marker.press("Enter");
    await expect(link).toBeVisible();
    await expect(marker).toHaveClass(/picked/);
    // The map must not contact any third-party host.
    expect([...new Set(requestedHosts)].filter(Boolean)).toEqual([new URL(page.url()).host]);
  });

  test("focusing an event in the list highlights its marker", async ({ page }) => {
    await page.goto("/en/explore");
    await page
      .getByRole("link", { name: /Napoli/ })
      .nth(1)
      .focus();
    await expect(markers(page).filter({ hasText: "Napoli" })).toHaveClass(/picked/);
  });

  test("searching after panning the map lists the nearest events first", async ({ page }) => {
    await page.goto("/en/explore?cities=Berlin;Napoli");
    await expect(markers(page)).toHaveCount(2);
    const map = page.getByRole("region", { name: "Map" });
    const box = await map.boundingBox();
    if (!box) throw new Error("the map has no size");
    // Drag the map upwards to centre it further south.
    await page.mouse.move(box.x + box.width / 2, box.y + box.height * 0.7);
    await page.mouse.down();
    await page.mouse.move(box.x + box.width / 2, box.y + box.height * 0.3, { steps: 5 });
    await page.mouse.up();
    await page.getByRole("button", { name: "Search around here" }).click();
    await expect(page).toHaveURL(/near=\d+/);
    await expect(page.getByRole("link", { name: "Remove Nearest first" })).toBeVisible();
    await expect(page.locator("article").first()).toContainText("Napoli");
  });
});

test("on a phone the map loads on demand and stays open after a reload", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  const loaded: string[] = [];
  page.on("response", (response) => loaded.push(response.url()));
  await page.goto("/en/explore");
  await expect(page.locator("article").first()).toBeVisible();
  expect(loaded.filter((url) => url.includes("maplibre"))).toEqual([]);
  await page.getByRole("link", { name: "Map" }).click();
  await expect(markers(page).first()).toBeVisible();
  await page.reload();
  await expect(markers(page).first()).toBeVisible();
});

test.describe("on the narrowest screen", () => {
  test.use({ viewport: { width: 320, height: 640 } });

  async function isOnMap(page: Page, marker: Locator): Promise<boolean> {
    const map = await page.getByRole("region", { name: "Map" }).boundingBox();
    const box = await marker.boundingBox();
    if (!map || !box) return false;
    return box.x >= map.x && box.x + box.width <= map.x + map.width && box.y >= map.y;
  }

  test("all markers fit on the map, and focusing an off-screen marker reveals it", async ({
    page,
  }) => {
    await page.goto("/en/explore");
    await page.getByRole("link", { name: "Map" }).click();
    await expect(markers(page).first()).toBeVisible();
    for (const marker of await markers(page).all()) expect(await isOnMap(page, marker)).toBe(true);
    const map = page.getByRole("region", { name: "Map" });
    while (await isOnMap(page, markers(page).first())) await map.press("ArrowRight", { delay: 50 });
    const before = await map.boundingBox();
    await page.keyboard.press("Tab");
    await expect(markers(page).first()).toBeFocused();
    await expect.poll(() => isOnMap(page, markers(page).first())).toBe(true);
    expect((await map.boundingBox())?.x).toBe(before?.x);
  });
});

test("an event's pin can be set by coordinates, arrow keys, a click or a venue marker", async ({
  page,
}) => {
  await visit(page, "organization", "events/new");
  await page.getByText("Point on the map").press("Enter");
  const lat = page.getByLabel("Latitude");
  const lon = page.getByLabel("Longitude");
  const number = async (field: Locator) => Number(await field.inputValue());
  await expect(markers(page).first()).toBeVisible();
  // Zooming must not set the coordinates.
  await page.getByRole("button", { name: "Closer" }).click();
  await expect(lat).toHaveValue("");
  await lat.fill("44.0678");
  await lon.fill("12.5695");
  const map = page.getByRole("region", { name: "Map" });
  await map.press("ArrowRight");
  await expect.poll(() => number(lon)).toBeGreaterThan(12.6);
  expect(await number(lat)).toBeCloseTo(44.0678, 3);
  await map.click({ position: { x: 20, y: 160 } });
  await expect.poll(() => number(lon)).toBeLessThan(12.5);
  await lat.fill("");
  await lon.fill("");
  await markers(page).first().press("Enter");
  await expect.poll(() => number(lat)).toBeGreaterThan(0);
});

test.describe("with the browser in the New York time zone", () => {
  test.use({ timezoneId: "America/New_York" });

  test("the time zone follows the event's city or coordinates unless set manually", async ({
    page,
  }) => {
    await visit(page, "organization", "events/new");
    const city = page.getByLabel("City");
    const zone = page.getByLabel("Time zone of the place");
    await city.fill("London");
    await expect(zone).toHaveValue("Europe/London");
    await page.getByRole("button", { name: "America/Toronto" }).click();
    await expect(zone).toHaveValue("America/Toronto");
    await page.getByRole("button", { name: "Set one in the city" }).click();
    await expect(page.getByLabel("Longitude")).toHaveValue(/^-81\.2/);
    for (const label of ["Latitude", "Longitude"]) await page.getByLabel(label).clear();
    // The cases are a city's local name, a city known only from other events, and an unknown city.
    const zones = { münchen: "Europe/Berlin", Cesena: "Europe/Rome", Xyzzy: "America/New_York" };
    for (const [name, expected] of Object.entries(zones)) {
      await city.fill(name);
      await expect(zone).toHaveValue(expected);
    }
    await expect(city).toHaveAccessibleDescription(/not known.*America\/New York/);
    await page.getByLabel("Latitude").fill("38.72");
    await page.getByLabel("Longitude").fill("-9.14");
    await expect(zone).toHaveValue("Europe/Lisbon");
    await zone.selectOption("Europe/London");
    await page.getByLabel("Title").fill("Fado by another clock");
    await expect(page).toHaveURL(/draft=/);
    await expect(page.getByText("Saved", { exact: true })).toBeVisible();
    const zoneResponse = page.waitForResponse(/near=38.72/);
    await page.reload();
    await (await zoneResponse).finished();
    await expect(city).toHaveAccessibleDescription("Times are those of Europe/London.");
  });
});
