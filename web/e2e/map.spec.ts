/** The map beside the list: both tell the same, and lead to each other. */
import { expect, test, type Locator, type Page } from "@playwright/test";
import { visit } from "./kit/pages";

function places(page: Page) {
  return page.getByRole("list", { name: "Places on the map" }).getByRole("button");
}

test.describe("on a wide screen", () => {
  test.use({ viewport: { width: 1440, height: 900 } });

  test("a place that is chosen by keyboard leads to its night in the list", async ({ page }) => {
    const asked: string[] = [];
    page.on("request", (request) => asked.push(new URL(request.url()).host));
    await page.goto("/en/explore?cities=Napoli");
    const place = places(page).first();
    await place.press("Enter");
    const link = page.locator("article h3 a:focus");
    await expect(link).toBeVisible();
    await place.press("Enter");
    await expect(link).toBeVisible();
    await expect(place).toHaveClass(/picked/);
    // Nobody else is asked for anything.
    expect([...new Set(asked)].filter(Boolean)).toEqual([new URL(page.url()).host]);
  });

  test("a night in the list shows its place", async ({ page }) => {
    await page.goto("/en/explore");
    await page
      .getByRole("link", { name: /Napoli/ })
      .nth(1)
      .focus();
    await expect(places(page).filter({ hasText: "Napoli" })).toHaveClass(/picked/);
  });

  test("what is near to where one moved it comes first", async ({ page }) => {
    await page.goto("/en/explore?cities=Berlin;Napoli");
    await expect(places(page)).toHaveCount(2);
    const map = page.getByRole("region", { name: "Map" });
    const box = await map.boundingBox();
    if (!box) throw new Error("the map has no size");
    // Upwards: the south comes to the middle.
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

test("on a phone the map comes when it is asked for, and is in the address", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  const loaded: string[] = [];
  page.on("response", (response) => loaded.push(response.url()));
  await page.goto("/en/explore");
  await expect(page.locator("article").first()).toBeVisible();
  expect(loaded.filter((url) => url.includes("maplibre"))).toEqual([]);
  await page.getByRole("link", { name: "Map" }).click();
  await expect(places(page).first()).toBeVisible();
  await page.reload();
  await expect(places(page).first()).toBeVisible();
});

test.describe("on the narrowest screen", () => {
  test.use({ viewport: { width: 320, height: 640 } });

  async function isOnMap(page: Page, place: Locator): Promise<boolean> {
    const map = await page.getByRole("region", { name: "Map" }).boundingBox();
    const box = await place.boundingBox();
    if (!map || !box) return false;
    return box.x >= map.x && box.x + box.width <= map.x + map.width && box.y >= map.y;
  }

  test("every place is on the map, and so is the one that a keyboard comes to", async ({
    page,
  }) => {
    await page.goto("/en/explore");
    await page.getByRole("link", { name: "Map" }).click();
    await expect(places(page).first()).toBeVisible();
    for (const place of await places(page).all()) expect(await isOnMap(page, place)).toBe(true);
    const map = page.getByRole("region", { name: "Map" });
    while (await isOnMap(page, places(page).first())) await map.press("ArrowRight", { delay: 50 });
    const before = await map.boundingBox();
    await page.keyboard.press("Tab");
    await expect(places(page).first()).toBeFocused();
    await expect.poll(() => isOnMap(page, places(page).first())).toBe(true);
    expect((await map.boundingBox())?.x).toBe(before?.x);
  });
});

test("the point of an event is set by its numbers, by keyboard, by a click, and at a known place", async ({
  page,
}) => {
  await visit(page, "organization", "events/new");
  await page.getByText("Point on the map").press("Enter");
  const [lat, lon] = [page.getByLabel("Latitude"), page.getByLabel("Longitude")];
  const number = async (field: Locator) => Number(await field.inputValue());
  await expect(places(page).first()).toBeVisible();
  // To look around sets nothing.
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
  await places(page).first().press("Enter");
  await expect.poll(() => number(lat)).toBeGreaterThan(0);
});

test.describe("written in New York", () => {
  test.use({ timezoneId: "America/New_York" });

  test("an event gets the time zone of its city or point, until another is chosen", async ({
    page,
  }) => {
    await visit(page, "organization", "events/new");
    const [city, zone] = [page.getByLabel("City"), page.getByLabel("Time zone of the place")];
    await city.fill("London");
    await expect(zone).toHaveValue("Europe/London");
    await page.getByRole("button", { name: "America/Toronto" }).click();
    await expect(zone).toHaveValue("America/Toronto");
    await page.getByRole("button", { name: "Set one in the city" }).click();
    await expect(page.getByLabel("Longitude")).toHaveValue(/^-81\.2/);
    for (const label of ["Latitude", "Longitude"]) await page.getByLabel(label).clear();
    // By its name at home, by other events in it, and not at all.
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
    const asked = page.waitForResponse(/near=38.72/);
    await page.reload();
    await (await asked).finished();
    await expect(city).toHaveAccessibleDescription("Times are those of Europe/London.");
  });
});
