/** At a door there often is no network: tickets open all the same, for whoever is signed in alone. */
import { readFile } from "node:fs/promises";
import AxeBuilder from "@axe-core/playwright";
import { expect, test, type Page } from "@playwright/test";
import { signIn } from "./kit/people";

test.use({ serviceWorkers: "allow" });

/** Opens the app as a member, and waits until it could do without a network. */
async function ready(page: Page): Promise<void> {
  await signIn(page, "member");
  await page.goto("/en");
  await page.evaluate(() => navigator.serviceWorker.ready);
  await expect.poll(() => kept(page)).toContain("own:tickets");
}

function kept(page: Page): Promise<string[]> {
  return page.evaluate(() => Object.keys(localStorage));
}

test("tickets open without a network, and say how old they are", async ({ page, context }) => {
  await ready(page);
  await context.setOffline(true);
  await page.goto("/en/tickets");
  await expect(page.getByText(/^No connection\. These are your tickets as of/)).toBeVisible();
  await page.getByRole("button", { name: "Show" }).first().click();
  await expect(page.getByRole("img", { name: "Code for the door" })).toBeVisible();
  const { violations } = await new AxeBuilder({ page }).analyze();
  expect(violations.map(({ id }) => id)).toEqual([]);
  await page.keyboard.press("Escape");
  await context.setOffline(false);
  await expect(page.getByText(/^No connection\. These are your tickets/)).toBeHidden();
});

test("printed tickets that were saved once are there again without a network", async ({
  page,
  context,
}) => {
  await ready(page);
  await page.goto("/en/tickets");
  const button = page.getByRole("button", { name: "Save as PDF" }).first();
  const save = async () => {
    const [download] = await Promise.all([page.waitForEvent("download"), button.click()]);
    return readFile(await download.path());
  };
  const before = await save();
  await expect.poll(() => kept(page)).toContain("own:printed");
  await context.setOffline(true);
  await page.reload();
  expect(await save()).toEqual(before);
});

test("who signs out leaves nothing of theirs, with or without a network", async ({
  page,
  context,
}) => {
  await ready(page);
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page.getByRole("link", { name: "Sign in" }).first()).toBeVisible();
  expect((await kept(page)).filter((name) => name.startsWith("own:"))).toEqual([]);
  const personal = await page.evaluate(async () => {
    const caching = (await caches.keys()).map(async (name) => (await caches.open(name)).keys());
    return (await Promise.all(caching)).flat().filter(({ url }) => url.includes("/api/"));
  });
  expect(personal).toEqual([]);
  await context.setOffline(true);
  await page.goto("/en/tickets");
  await expect(page.getByRole("heading", { name: "Sign in" })).toBeVisible();
});

test("a new version is told of, and comes with the next page", async ({ page }) => {
  await ready(page);
  await page.evaluate(() => {
    Object.assign(window, { isOld: true });
    // Another address is another worker, as another build's would be.
    return navigator.serviceWorker.register("/sw.js?next");
  });
  await expect(page.getByText("There is a new version of this site.").first()).toBeVisible();
  await page.getByRole("link", { name: "Explore" }).first().click();
  await expect(page.getByRole("heading", { name: "Explore", level: 1 })).toBeVisible();
  expect(await page.evaluate(() => "isOld" in window)).toBe(false);
});

test("signing out without a network ends the session once there is one", async ({
  page,
  context,
}) => {
  await ready(page);
  const cookies = async () => (await context.cookies()).map(({ name }) => name);
  await context.setOffline(true);
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page.getByRole("link", { name: "Sign in" }).first()).toBeVisible();
  expect(await cookies()).toContain("eventonight_session");
  await context.setOffline(false);
  await expect.poll(cookies).not.toContain("eventonight_session");
});
