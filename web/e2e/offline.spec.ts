/** Tests that tickets are available offline, and only to the signed-in user. */
import { readFile } from "node:fs/promises";
import AxeBuilder from "@axe-core/playwright";
import { expect, test, type Page } from "@playwright/test";
import { signIn } from "./kit/accounts";
import { resolvePath } from "./kit/pages";
import { scanScreenshot } from "./kit/qrCodes";

test.use({ serviceWorkers: "allow" });

/** Signs in as a member and waits until the app and the tickets are cached. */
async function prepareForOffline(page: Page): Promise<void> {
  await signIn(page, "member");
  await page.goto("/en");
  await page.evaluate(() => navigator.serviceWorker.ready);
  await expect.poll(() => storageKeys(page)).toContain("own:tickets");
}

function storageKeys(page: Page): Promise<string[]> {
  return page.evaluate(() => Object.keys(localStorage));
}

test("tickets open offline and show when they were last updated", async ({ page, context }) => {
  await prepareForOffline(page);
  await context.setOffline(true);
  await page.goto("/en/tickets");
  await expect(page.getByText(/^You're offline\. Tickets last updated/)).toBeVisible();
  await page.getByRole("button", { name: "Show ticket" }).first().click();
  await expect(page.getByRole("img", { name: "Ticket QR code" })).toBeVisible();
  const { violations } = await new AxeBuilder({ page }).analyze();
  expect(violations.map(({ id }) => id)).toEqual([]);
  const code = page.getByRole("img", { name: "Ticket QR code" });
  const devTools = await context.newCDPSession(page);
  await devTools.send("Emulation.setAutoDarkModeOverride", { enabled: true });
  expect(await scanScreenshot(code)).toMatch(/\/verify\/\w{134}$/);
  await page.emulateMedia({ colorScheme: "dark", forcedColors: "active" });
  expect(await scanScreenshot(code)).toMatch(/\/verify\/\w{134}$/);
  await expect(page.getByRole("dialog").getByText(/^\w{4}-\w{4}-\w{4}$/)).toBeVisible();
  await page.keyboard.press("Escape");
  await context.setOffline(false);
  await expect(page.getByText(/^You're offline\. Tickets last updated/)).toBeHidden();
});

test("an order confirmation that cannot load opens the offline tickets", async ({
  page,
  context,
}) => {
  await prepareForOffline(page);
  await context.setOffline(true);
  await page.goto("/en/orders/any/confirmation");
  await expect(page.getByRole("button", { name: "Show ticket" }).first()).toBeVisible();
});

test("a ticket PDF downloads from a signed link, and a broken link leads back", async ({
  page,
}) => {
  await prepareForOffline(page);
  await page.goto("/en/tickets");
  const button = page.getByRole("button", { name: "Download PDF" }).first();
  const [download] = await Promise.all([page.waitForEvent("download"), button.click()]);
  expect(download.url()).toMatch(/^https?:.*\?signature=/);
  expect(await readFile(await download.path(), "latin1")).toMatch(/^%PDF/);
  await page.evaluate((url) => location.assign(url), `${download.url()}x`);
  await page.getByRole("button", { name: "Go back" }).click();
  await expect(button).toBeVisible();
});

test("signing out removes personal data from storage and caches", async ({ page, context }) => {
  await prepareForOffline(page);
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page.getByRole("link", { name: "Sign in" }).first()).toBeVisible();
  expect((await storageKeys(page)).filter((name) => name.startsWith("own:"))).toEqual([]);
  const personal = await page.evaluate(async () => {
    const caching = (await caches.keys()).map(async (name) => (await caches.open(name)).keys());
    return (await Promise.all(caching)).flat().filter(({ url }) => url.includes("/api/"));
  });
  expect(personal).toEqual([]);
  await context.setOffline(true);
  await page.goto("/en/tickets");
  await expect(page.getByText("There are no tickets on this device.")).toBeVisible();
});

test("a new app version is announced and loads on the next navigation", async ({ page }) => {
  await prepareForOffline(page);
  await page.evaluate(() => {
    Object.assign(window, { isOld: true });
    // Registering a different URL installs a new service worker, as a new build would.
    return navigator.serviceWorker.register("/sw.js?next");
  });
  await expect(page.getByText("An update is available.").first()).toBeVisible();
  await page.getByRole("link", { name: "Explore" }).first().click();
  await expect(page.getByRole("heading", { name: "Explore", level: 1 })).toBeVisible();
  expect(await page.evaluate(() => "isOld" in window)).toBe(false);
});

test("a new app version is not announced during checkout", async ({ page }) => {
  await prepareForOffline(page);
  await page.goto(`/en/${await resolvePath(page, "EVENT/tickets", "")}`);
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  await page.evaluate(async () => {
    const workers = navigator.serviceWorker;
    const changed = new Promise((resolve) => workers.addEventListener("controllerchange", resolve));
    await workers.register("/sw.js?next");
    await changed;
  });
  expect(await page.getByText(/update is available/).count()).toBe(0);
});

test("signing out offline ends the server session after reconnecting", async ({
  page,
  context,
}) => {
  await prepareForOffline(page);
  const cookies = async () => (await context.cookies()).map(({ name }) => name);
  await context.setOffline(true);
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page.getByRole("link", { name: "Sign in" }).first()).toBeVisible();
  expect(await cookies()).toContain("eventonight_session");
  await context.setOffline(false);
  await expect.poll(cookies).not.toContain("eventonight_session");
});
