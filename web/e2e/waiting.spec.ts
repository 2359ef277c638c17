/** A page that stays open while time passes, the phone sleeps, or the site is deployed anew. */
import { expect, test } from "@playwright/test";
import { visit } from "./kit/pages";
import { signIn } from "./kit/people";

const HOUR_MS = 3_600_000;

test("a sale opens for who waits on its page, also while no answer comes", async ({ page }) => {
  await page.clock.install();
  const saleStart = new Date(Date.now() + HOUR_MS).toISOString();
  await page.route("**/ticket-types", async (route) => {
    const types: object[] = await (await route.fetch()).json();
    await route.fulfill({ json: types.map((type) => ({ ...type, saleStart, saleEnd: null })) });
  });
  await visit(page, "visitor", "EVENT");
  const button = page.getByRole("link", { name: "Get tickets" }).first();
  await expect(page.getByText(/^On sale from/).first()).toBeVisible();
  await expect(button).toBeHidden();
  await page.route("**/ticket-types", (route) => route.fulfill({ status: 503 }));
  await page.clock.fastForward(HOUR_MS);
  await expect(button).toBeVisible();
});

test("a price that rises is asked for until the service's clock has come to it", async ({
  page,
}) => {
  await page.clock.install();
  const phases = [{ price: 11, until: new Date(Date.now() + HOUR_MS).toISOString() }];
  const prices = [11, 11];
  await page.route("**/ticket-types", async (route) => {
    const [type] = await (await route.fetch()).json();
    const price = prices.shift() ?? 77;
    await route.fulfill({ json: [{ ...type, phases, price, lastPrice: 77, saleEnd: null }] });
  });
  await visit(page, "visitor", "EVENT");
  await expect(page.locator(".offers")).toContainText("11");
  await page.clock.fastForward(HOUR_MS);
  await expect(page.locator(".offers")).not.toContainText("11");
  await expect(page.locator(".offers")).toContainText("77");
});

test("a socket greets once where its line was lost during a renewal", async ({ page }) => {
  await page.clock.install();
  const lines: { close: () => Promise<void>; heard: string[] }[] = [];
  await page.routeWebSocket(/socket\.io/, (line) => {
    const heard: string[] = [];
    lines.push({ close: () => line.close(), heard });
    line.connectToServer().onMessage((packet) => {
      line.send(packet);
      heard.push(String(packet));
    });
  });
  const heard = (line: number) => expect.poll(() => lines[line]?.heard.join() ?? "");
  await visit(page, "member", "about");
  await heard(0).toContain("resumed");
  let answer = (): void => undefined;
  const isAnswered = new Promise<void>((resolve) => (answer = resolve));
  await page.route("**/users/session", (route) => isAnswered.then(() => route.fallback()));
  await page.clock.setSystemTime(Date.now() + 2 * HOUR_MS);
  for (const line of [0, 1]) {
    await lines[line]?.close();
    await heard(line + 1).toContain("pingInterval");
  }
  answer();
  await heard(2).toContain("resumed");
  await heard(2).not.toContain("Unable to connect");
});

test("the door's screen stays on, again after another app, and not after the door", async ({
  page,
}) => {
  await page.addInitScript(() => {
    const note = async (state: string) => void (document.body.dataset.lock = state);
    const request = () => note("held").then(() => ({ release: () => note("released") }));
    Object.defineProperty(navigator, "wakeLock", { value: { request } });
  });
  const lockIs = (state: string) =>
    expect(page.locator("body")).toHaveAttribute("data-lock", state);
  await visit(page, "organization", "verify/next");
  await lockIs("held");
  for (const isHidden of [true, false]) {
    await page.evaluate((value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, isHidden);
    await lockIs(isHidden ? "released" : "held");
  }
  await page.getByRole("link", { name: "Explore" }).first().click();
  await lockIs("released");
});

test("words that are not sent outlive a reload, and no sign-out", async ({ page }) => {
  await signIn(page, "member");
  await page.goto("/en/chat");
  await page.locator('main a[href*="/chat/"]').first().click();
  await page.locator("textarea").fill("See you at");
  await page.reload();
  await expect(page.locator("textarea")).toHaveValue("See you at");
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page.getByRole("link", { name: "Sign in" }).first()).toBeVisible();
  expect(await page.evaluate(() => JSON.stringify(sessionStorage))).not.toContain("See you at");
});

test("a map whose scripts are gone says so, and comes with a new page", async ({ page }) => {
  await page.route("**/MapView-*.js", (route) => route.fulfill({ status: 404 }));
  await page.goto("/en/explore");
  await expect(page.getByText("The map could not be loaded.")).toBeVisible();
  await page.unrouteAll();
  await page.getByRole("link", { name: "Try again" }).click();
  await expect(page.getByRole("region", { name: "Map" })).toBeVisible();
});

for (const file of ["index-*.js", "*.css"]) {
  test(`a page whose ${file} reaches another release comes whole by itself`, async ({ page }) => {
    let loads = 0;
    page.on("load", () => loads++);
    await page.route(`**/assets/${file}`, (route) =>
      loads < 2 ? route.fulfill({ status: 404 }) : route.fallback(),
    );
    await page.goto("/en/about");
    await expect.poll(() => loads).toBe(3);
    await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
    expect(await page.evaluate(() => sessionStorage.getItem("tries"))).toBeNull();
  });
}

test("a socket goes on from the store's number after a backup was restored", async ({ page }) => {
  const cursors: number[] = [];
  const numbers = [900, 7];
  await page.routeWebSocket(/socket\.io/, (line) => {
    line.send('0{"sid":"a","upgrades":[],"pingInterval":25000,"pingTimeout":20000}');
    line.onMessage((packet) => {
      cursors.push(JSON.parse(String(packet).slice(2)).cursor);
      line.send('40{"sid":"b"}');
      line.send(`42["resumed",{"number":${numbers.shift() ?? 7},"hasMore":false}]`);
      if (cursors.length < 3) void line.close();
    });
  });
  await visit(page, "member", "about");
  await expect.poll(() => cursors.slice(1)).toEqual([900, 7]);
});
