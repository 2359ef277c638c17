/** Tests pages that stay open while time passes, the device sleeps or a new version is deployed. */
import { expect, test, type Page } from "@playwright/test";
import { stripEmbeddedResponses, visit } from "./kit/pages";
import { signIn } from "./kit/accounts";

const HOUR_MS = 3_600_000;

/** Fakes the page's clock, and hides the server's time, with which the app would correct it. */
async function installClock(page: Page): Promise<void> {
  await page.clock.install();
  await page.addInitScript(() => {
    const get = Headers.prototype.get;
    Headers.prototype.get = function (name) {
      return name === "Date" ? null : get.call(this, name);
    };
  });
}

test("the buy button appears when the sale starts, even if the API is unavailable", async ({
  page,
}) => {
  await installClock(page);
  const saleStart = new Date(Date.now() + HOUR_MS).toISOString();
  await stripEmbeddedResponses(page);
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

test("the price is polled after a price phase ends until the server returns the new price", async ({
  page,
}) => {
  await installClock(page);
  const phases = [
    { price: 11, totalPrice: 11, until: new Date(Date.now() + HOUR_MS).toISOString() },
  ];
  const prices = [11, 11];
  await stripEmbeddedResponses(page);
  await page.route("**/ticket-types", async (route) => {
    const [type] = await (await route.fetch()).json();
    const price = prices.shift() ?? 77;
    const changes = { phases, price, basePrice: price, lastPrice: 77, lastTotalPrice: 77 };
    await route.fulfill({ json: [{ ...type, ...changes, saleEnd: null }] });
  });
  await visit(page, "visitor", "EVENT");
  await expect(page.locator(".offers")).toContainText("11");
  await page.clock.fastForward(HOUR_MS);
  await expect(page.locator(".offers")).not.toContainText("11");
  await expect(page.locator(".offers")).toContainText("77");
});

test("the socket authenticates only once when it reconnects during a token refresh", async ({
  page,
}) => {
  await installClock(page);
  const connections: { close: () => Promise<void>; packets: string[] }[] = [];
  await page.routeWebSocket(/socket\.io/, (connection) => {
    const packets: string[] = [];
    connections.push({ close: () => connection.close(), packets });
    connection.connectToServer().onMessage((packet) => {
      connection.send(packet);
      packets.push(String(packet));
    });
  });
  const expectPackets = (index: number) =>
    expect.poll(() => connections[index]?.packets.join() ?? "");
  await visit(page, "member", "about");
  await expectPackets(0).toContain("resumed");
  let openGate = (): void => undefined;
  const gate = new Promise<void>((resolve) => (openGate = resolve));
  await page.route("**/users/session", (route) => gate.then(() => route.fallback()));
  await page.clock.setSystemTime(Date.now() + 2 * HOUR_MS);
  for (const index of [0, 1]) {
    await connections[index]?.close();
    await expectPackets(index + 1).toContain("pingInterval");
  }
  openGate();
  await expectPackets(2).toContain("resumed");
  await expectPackets(2).not.toContain("Unable to connect");
});

test("check-in holds a wake lock only while the page is open and visible", async ({ page }) => {
  await page.addInitScript(() => {
    const record = async (state: string) => void (document.body.dataset.lock = state);
    const request = () => record("held").then(() => ({ release: () => record("released") }));
    Object.defineProperty(navigator, "wakeLock", { value: { request } });
  });
  const expectLock = (state: string) =>
    expect(page.locator("body")).toHaveAttribute("data-lock", state);
  await visit(page, "organization", "verify/next");
  await expectLock("held");
  for (const isHidden of [true, false]) {
    await page.evaluate((value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, isHidden);
    await expectLock(isHidden ? "released" : "held");
  }
  await page.getByRole("link", { name: "Explore" }).first().click();
  await expectLock("released");
});

test("a chat draft survives a reload and is cleared on sign-out", async ({ page }) => {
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

for (const file of ["index-*.js", "*.css"]) {
  test(`the page reloads itself while ${file} is missing during a rollout`, async ({ page }) => {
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

test("the socket resets its cursor after the server is restored from a backup", async ({
  page,
}) => {
  const cursors: number[] = [];
  const numbers = [900, 7];
  await page.routeWebSocket(/socket\.io/, (connection) => {
    connection.send('0{"sid":"a","upgrades":[],"pingInterval":25000,"pingTimeout":20000}');
    connection.onMessage((packet) => {
      cursors.push(JSON.parse(String(packet).slice(2)).cursor);
      connection.send('40{"sid":"b"}');
      connection.send(`42["resumed",{"number":${numbers.shift() ?? 7},"hasMore":false}]`);
      if (cursors.length < 3) void connection.close();
    });
  });
  await visit(page, "member", "about");
  await expect.poll(() => cursors.slice(1)).toEqual([900, 7]);
});
