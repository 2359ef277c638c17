/** The app with the settings of another installation, as a cached shell would provide them. */
import { expect, test } from "@playwright/test";

const BRANDING = {
  name: `Ночь <b>&"{site}' with a very long name`,
  logo: "/icon-192.png",
  defaultCity: "Bologna",
  defaultLanguage: "it",
  languages: ["it", "en"],
};

test.use({ locale: "de-DE", viewport: { width: 320, height: 640 } });

test.beforeEach(async ({ page }) => {
  const content = JSON.stringify(BRANDING).replaceAll("&", "&amp;").replaceAll('"', "&quot;");
  await page.route(/\/(de|it|en)(\/about)?(\?|$)/, async (route) => {
    const response = await route.fetch();
    const body = (await response.text()).replace(/(?<=name="branding" content=")[^"]+/, content);
    await route.fulfill({ response, body });
  });
});

test("a language that is not offered is replaced, and the name is plain text", async ({ page }) => {
  await page.goto("/de/about?ref=ada#who");
  await expect(page).toHaveURL(/\/it\/about\?ref=ada#who$/);
  await expect(page.locator("#who")).toContainText(`Il gestore di ${BRANDING.name} è`);
  expect(await page.title()).toContain(BRANDING.name);
  await expect(page.locator("body")).not.toContainText("EvenToNight");
  await expect(page.locator("footer option")).toHaveText(["Italiano", "English"]);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(320);
});

test("the default city is selected until the visitor chooses all cities", async ({ page }) => {
  await page.goto("/en");
  const city = page.getByRole("main").getByRole("combobox").first();
  await expect(city).toHaveValue("Bologna");
  await city.selectOption("");
  await page.reload();
  await expect(city).toHaveValue("");
});
