/** A visitor follows a promoter's link, buys without an account, and later registers. */
import {
  expect,
  test,
  type Browser,
  type BrowserContextOptions,
  type Page,
} from "@playwright/test";
import { PASSWORD, signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";
import { mailedCode, mailedLink, verifyEmail } from "./kit/mail";
import { onboard } from "./kit/payouts";
import { scanScreenshot } from "./kit/qrCodes";

test.describe.configure({ mode: "serial", timeout: 120_000 });

const runId = `g${Date.now().toString(36)}`;
const email = `guest-${runId}@example.com`;
const mistypedEmail = `gust-${runId}@example.com`;
let organizer: Page;
let buyersTab: Page;
let eventId = "";
let orderLink = "";

const button = (page: Page, name: string | RegExp) => page.getByRole("button", { name });
const heading = (page: Page, name: string) => page.getByRole("heading", { name, level: 1 });
const qrCodes = (page: Page) => page.getByRole("img", { name: /QR code/ });

/** The viewport fits the whole page, because axe reports controls that the tab bar half covers. */
async function newVisitor(browser: Browser, options: BrowserContextOptions = {}): Promise<Page> {
  const viewport = { width: 360, height: 2_800 };
  return (await browser.newContext({ viewport, ...options })).newPage();
}

async function expectAccessible(page: Page): Promise<void> {
  expect(await violations(page)).toEqual([]);
}

async function expectDownload(page: Page, name: string | RegExp, file: RegExp): Promise<void> {
  const download = page.waitForEvent("download");
  await button(page, name).click();
  expect((await download).suggestedFilename()).toMatch(file);
}

test.beforeAll(async ({ browser }) => {
  test.setTimeout(120_000);
  organizer = await signUp(browser, "Organization", runId);
  await onboard(organizer);
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    status: "PUBLISHED",
    title: `Presale ${runId}`,
    unlisted: true,
    location: { city: "Cesena" },
    date: "2099-06-05T21:00:00",
    timeZone: "Europe/Rome",
  });
  const poster = {
    name: "poster.png",
    mimeType: "image/png",
    buffer: await organizer.screenshot(),
  };
  ({ eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } }));
  const send = (method: string, path: string, data: object) =>
    api(organizer, method, `ticketing/events/${eventId}/${path}`, { data });
  const hidden = { quantity: 50, isHidden: true };
  const phases = [{ price: 10, quantity: 1 }];
  const presale = await send("POST", "ticket-types", {
    ...hidden,
    type: "Presale",
    price: 20,
    phases,
  });
  const press = await send("POST", "ticket-types", { ...hidden, type: "Press", price: 0 });
  await send("POST", "promo-codes", {
    code: "FRIENDS",
    percentOff: 20,
    ticketTypeIds: [presale.id],
  });
  await send("POST", "promo-codes", { code: "PRESS", ticketTypeIds: [press.id] });
  await send("POST", "promoters", { name: "Night Owl", ref: "night-owl" });
  const headers = { Authorization: `Bearer ${(await session(organizer)).accessToken}` };
  const policy = await organizer.request.put(`/api/ticketing/events/${eventId}/refund-policy`, {
    headers,
    data: { tiers: [{ hoursBefore: 24, percent: 100 }] },
  });
  await expect(policy).toBeOK();
});

test("a promoter's link with a code survives a cancelled payment of a guest", async ({
  browser,
}) => {
  const viewport = { width: 390, height: 2_800 };
  const page = await newVisitor(browser, { viewport, serviceWorkers: "allow" });
  buyersTab = page;
  await page.goto(`/events/${eventId}?code=friends&ref=night-owl`);
  await expect(page.getByText("Code FRIENDS applied")).toBeVisible();
  await expect(page.getByText(/1 left at this price, then \D+20/)).toBeVisible();
  await expectAccessible(page);
  await button(page, "Add one").click();
  await page.getByRole("link", { name: "Get tickets" }).click();
  await expect(page.getByText(/^Reserved until/)).toBeVisible();
  await expect(page.getByText("Discount (FRIENDS)")).toBeVisible();
  await expect(page.getByText(/^\D+24$/).first()).toBeVisible();

  await page.getByLabel("Full name").fill("Nora Bellini");
  await page.getByLabel("Email", { exact: true }).fill(mistypedEmail);
  await expectAccessible(page);
  const size = page.viewportSize();
  await page.setViewportSize({ width: 390, height: 664 });
  await page.evaluate(() => scrollTo(0, 0));
  await expect(button(page, "Continue to payment")).toBeInViewport({ ratio: 1 });
  await button(page, "Continue to payment").click();
  if (size) await page.setViewportSize(size);

  await page.getByRole("link", { name: /cancel|back/i }).click();
  await expect(page.getByText("Payment cancelled.")).toBeVisible();
  await expect(page).toHaveURL(/\/tickets\?code=FRIENDS&ref=night-owl$/);
  await expect(page.getByText("Discount (FRIENDS)")).toBeVisible();
  await button(page, "Continue to payment").click();
  await page.waitForURL(/payments\./);
  // A bank's app can send the buyer back to another browser.
  const otherBrowser = await newVisitor(browser);
  await otherBrowser.goto(page.url());
  await button(otherBrowser, /^Pay 24/).click();
  await expect(heading(otherBrowser, "You're going!")).toBeVisible({ timeout: 30_000 });
  await expect(qrCodes(otherBrowser)).toHaveCount(2);
  await expect(otherBrowser).toHaveURL(/\/guest\/orders\/[^#]+$/);
  const strangersLink = await mailedLink(otherBrowser, mistypedEmail, /\/guest\/orders\/.+#/);

  await page.goto(`/en/events/${eventId}`);
  await expect(page.getByText("You have 2 tickets")).toBeVisible();
  await page.goto(otherBrowser.url());
  await button(page, "Wrong email address?").click();
  await page.getByLabel("Email", { exact: true }).fill(email);
  await expectAccessible(page);
  await button(page, "Send tickets to this address").click();
  await expect(page.getByText(`email to ${email}`)).toBeVisible();
  await expect(qrCodes(page)).toHaveCount(2);
  const stranger = await newVisitor(browser);
  await stranger.goto(strangersLink);
  await expect(heading(stranger, "We can't open this order")).toBeVisible();

  const { items } = await api(organizer, "GET", `ticketing/events/${eventId}/promoters`);
  expect(items[0]).toMatchObject({ orders: 1, sold: 2 });
  expect(JSON.stringify(await page.context().storageState())).not.toMatch(/night-owl|FRIENDS/);
  orderLink = await mailedLink(page, email, /\/guest\/orders\/.+#/);
  // Opening the link in the buyer's browser unlocks it for other devices.
  const approval = page.waitForResponse("**/guest-checkout/address/approval");
  await page.goto(orderLink);
  expect((await approval).ok()).toBe(true);
});

test("the guest closes the tab, goes offline, and shows the ticket", async () => {
  const context = buyersTab.context();
  await buyersTab.evaluate(() => navigator.serviceWorker.ready);
  await buyersTab.close();
  await context.setOffline(true);
  const page = await context.newPage();
  await page.goto("/en");
  await expect(page.getByText(/^You're offline\. Tickets last updated/)).toBeVisible();
  await expect(page.getByRole("heading", { name: `Presale ${runId}` })).toBeVisible();
  await expectAccessible(page);
  await button(page, "Show ticket").first().click();
  const devTools = await context.newCDPSession(page);
  await devTools.send("Emulation.setAutoDarkModeOverride", { enabled: true });
  expect(await scanScreenshot(qrCodes(page))).toMatch(/\/verify\//);
  await page.keyboard.press("Escape");

  await context.setOffline(false);
  await button(page, "Remove from this device").click();
  await page.getByRole("dialog").getByRole("button", { name: "Remove from this device" }).click();
  await expect(page.getByText("There are no tickets on this device.")).toBeVisible();
  expect(JSON.stringify(await context.storageState())).not.toContain("guest-order:");
});

test("the emailed link opens the order on another device", async ({ browser }) => {
  const page = await newVisitor(browser);
  await page.goto(orderLink);
  await expect(qrCodes(page)).toHaveCount(2);
  // The sign-in link would otherwise copy the token into a query.
  expect(page.url()).not.toContain("#");
  await expectDownload(page, "Download PDF", /\.pdf$/);
  await expectDownload(page, /^Receipt/, /\.pdf$/);
  await expectDownload(page, "Download my data", /\.json$/);
  await button(page, "Request refund").click();
  await page.getByRole("checkbox").first().uncheck();
  await button(page, "Return 1 ticket").click();
  await expect(qrCodes(page)).toHaveCount(1);
});

test("a guest finds an order without its link", async ({ browser }) => {
  const page = await newVisitor(browser);
  await page.goto(orderLink.replace(/#.*/, "#wrong"));
  await page.getByRole("link", { name: "Find your order" }).click();
  await page.getByLabel("Email", { exact: true }).fill(email);
  await button(page, "Send code").click();
  await page.getByLabel("Confirmation code").fill(await mailedCode(page, email));
  await button(page, "Show orders").click();
  // The order whose payment was cancelled is listed too.
  const link = page.getByRole("listitem").filter({ hasText: "Confirmed" }).getByRole("link");
  await expect(link).toBeVisible();
  await expectAccessible(page);
  await link.click();
  await expect(qrCodes(page)).toHaveCount(1);
});

test("the order moves to an account once its address is verified", async ({ browser }) => {
  const page = await newVisitor(browser);
  await page.goto(orderLink);
  await page.getByRole("main").getByRole("link", { name: "Create account" }).click();
  await page.getByLabel("Username").fill(`guest-${runId}`);
  await page.getByLabel("Email").fill(email);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await button(page, "Create account").click();
  await page.getByRole("link", { name: "Skip for now" }).click();
  await expect(button(page, "I've verified my email")).toBeVisible();
  await verifyEmail(page, email);
  await button(page, "I've verified my email").click();
  await expect(heading(page, "This order is in your account")).toBeVisible();
  await page.getByRole("link", { name: "View order" }).click();
  await expect(qrCodes(page)).toHaveCount(1);
});

test("a typed code unlocks a free ticket, and the guest erases the order", async ({ browser }) => {
  const page = await newVisitor(browser);
  const pressEmail = `press-${runId}@example.com`;
  await page.goto(`/en/events/${eventId}`);
  await page.getByText("Have a promo or access code?").click();
  await page.getByLabel("Promo code").fill("unknown");
  await button(page, "Apply").click();
  await expect(page.getByText("This code isn't valid.")).toBeVisible();
  await expectAccessible(page);
  await page.getByLabel("Promo code").fill("press");
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "Get tickets" }).click();
  await page.getByLabel("Full name").fill("Ada Rossi");
  await page.getByLabel("Email", { exact: true }).fill(pressEmail);
  await button(page, "Get free tickets").click();
  await expect(page.getByLabel("Confirmation code")).toBeFocused();
  const code = await mailedCode(page, pressEmail);
  // A phone can reload the tab while the buyer reads the email.
  await page.reload();
  await page.getByLabel("Confirmation code").fill(code === "000000" ? "111111" : "000000");
  await button(page, "Get free tickets").click();
  await expect(page.getByText("That code isn't right.")).toBeVisible();
  await expectAccessible(page);
  await page.getByLabel("Confirmation code").fill(code);
  await button(page, "Get free tickets").click();
  await expect(qrCodes(page)).toHaveCount(1);
  await button(page, "Erase my data").click();
  await page.getByRole("dialog").getByRole("button", { name: "Erase my data" }).click();
  await expect(heading(page, "Your data has been erased")).toBeVisible();
  await page.reload();
  await expect(heading(page, "We can't open this order")).toBeVisible();
});
