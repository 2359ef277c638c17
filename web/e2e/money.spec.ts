/**
 * Follows the money from payout onboarding to a refund after the payout.
 *
 * The amounts assume the fee of manifests/local.yaml: 2.5 % plus 0.37 per order. An event with
 * orders cannot be brought forward (ADR 52), so the payout tests use a past event of the demo.
 */
import { readFile } from "node:fs/promises";
import { expect, test, type Page } from "@playwright/test";
import { signIn, signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";

test.describe.configure({ mode: "serial" });
test.setTimeout(120_000);

const SMOKE = { tag: "@smoke" };
const runId = `m${Date.now().toString(36)}`;
const TITLE = `Payday ${runId}`;
const WEEK_MS = 7 * 24 * 3_600_000;

let organizer: Page;
let buyer: Page;
let eventId = "";
let orderId = "";

test.beforeAll(async ({ browser }) => {
  organizer = await signUp(browser, "Organization", runId);
  buyer = await signUp(browser, "Member", runId);
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    status: "DRAFT",
    title: TITLE,
  });
  const poster = { name: "poster.png", mimeType: "image/png", buffer: await buyer.screenshot() };
  ({ eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } }));
});

async function publishEvent(): Promise<void> {
  const data = {
    status: "PUBLISHED",
    title: TITLE,
    unlisted: true,
    location: { city: "Cesena" },
    date: new Date(Date.now() + WEEK_MS).toISOString().slice(0, 19),
  };
  const headers = { Authorization: `Bearer ${(await session(organizer)).accessToken}` };
  await expect(await organizer.request.put(`/api/events/${eventId}`, { headers, data })).toBeOK();
  await expect
    .poll(async () => (await api(organizer, "GET", `ticketing/events/${eventId}`)).status)
    .toBe("PUBLISHED");
}

async function setRefundPercent(percent: number): Promise<void> {
  const headers = { Authorization: `Bearer ${(await session(organizer)).accessToken}` };
  const data = { tiers: [{ hoursBefore: 0, percent }] };
  const url = `/api/ticketing/events/${eventId}/refund-policy`;
  await expect(await organizer.request.put(url, { headers, data })).toBeOK();
}

/** Signs in as the demo's organizer and returns the settlement of an event that was paid out. */
async function findPaidSettlement(page: Page) {
  const path = `ticketing/organizations/${await signIn(page, "organization")}/settlements?limit=100`;
  const find = async () =>
    (await api(page, "GET", path)).items.find(({ state }: { state: string }) => state === "sent");
  // The payout job may still be running just after the demo data was loaded.
  await expect.poll(find, { timeout: 60_000 }).toBeDefined();
  return find();
}

function euros(amount: number): string {
  return amount.toLocaleString("en", {
    style: "currency",
    currency: "EUR",
    trailingZeroDisplay: "stripIfInteger",
  });
}

async function expectOrderTotals(page: Page): Promise<void> {
  for (const amount of ["€70.07", "€2.07", "€65.49", "€4.58"]) {
    await expect(page.getByRole("main")).toContainText(amount);
  }
}

test("a paid ticket type is saved once onboarding is complete", SMOKE, async () => {
  const editor = organizer.getByRole("main");
  await organizer.goto(`/en/events/${eventId}/edit`);
  await editor.getByRole("button", { name: "Add ticket type" }).click();
  await editor.getByLabel("Price (EUR)").fill("34");
  await expect(editor.getByText("Paid tickets need an active payout account.")).toBeVisible();
  await editor.getByLabel("VAT rate").fill("7");
  await editor.getByLabel("Platform fee").selectOption("Pass on to the buyer");
  await expect(editor.locator("#event-tickets dd")).toHaveText(["€35.22", "€2.30", "€1.22", "€34"]);
  await editor.getByLabel("If a buyer returns a ticket").selectOption("Custom");
  await editor.getByLabel("Hours before the start").fill("0");
  await editor.getByLabel("Refund (%)").fill("50");
  await expect(editor.getByText("Tickets not saved: set up payouts first.")).toBeVisible();
  expect(await violations(organizer)).toEqual([]);

  const opened = organizer.context().waitForEvent("page");
  await editor.getByRole("link", { name: "Set up payouts" }).click();
  const payouts = await opened;
  await payouts.getByLabel("Legal name").fill("Brina Eventi Srl");
  await payouts.getByLabel("Business address").fill("Via Roma 1, 47521 Cesena");
  await payouts.getByLabel("Country").selectOption("Italy");
  expect(await violations(payouts)).toEqual([]);
  await payouts.getByRole("button", { name: "Save seller details" }).click();
  await payouts.getByRole("button", { name: "Set up payouts" }).click();
  await payouts.locator("button[value=back]").click();
  await expect(payouts.getByText("Setup incomplete")).toBeVisible();
  await payouts.getByRole("button", { name: "Continue setup" }).click();
  await payouts.locator("button[value=complete]").click();
  await expect(payouts.getByText("Active", { exact: true })).toBeVisible();
  await payouts.close();

  // A headless browser does not send this event when the user returns to a tab.
  await organizer.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
  await expect(editor.getByText("Saved", { exact: true })).toBeVisible();
  await organizer.reload();
  await expect(editor.getByLabel("Price (EUR)")).toHaveValue("34");
  await expect(editor.getByLabel("VAT rate")).toHaveValue("7");
  await expect(editor.getByLabel("Refund (%)")).toHaveValue("50");
});

test("a buyer pays for two tickets and returns one under the refund policy", SMOKE, async () => {
  await publishEvent();
  await setRefundPercent(80);
  // A cart would keep the refund policy that the buyer has seen.
  await buyer.route("**/carts", (route) =>
    route.fulfill({ status: 403, json: { code: "confirmation-required" } }),
  );
  await buyer.goto(`/en/events/${eventId}/tickets`);
  await buyer.getByRole("button", { name: "Add one" }).click();
  await expectOrderTotals(buyer);
  await setRefundPercent(50);
  await buyer.getByRole("button", { name: "Continue to payment" }).click();
  await expect(buyer.getByRole("alert").getByText("The refund policy has changed.")).toBeVisible();
  await expect(buyer.getByRole("main")).toContainText("50%");
  await buyer.getByRole("button", { name: "Continue to payment" }).click();
  await buyer.getByRole("button", { name: /^Pay 70\.07/ }).click();
  await expect(buyer.getByRole("status").getByText("You're going!")).toBeVisible();
  orderId = /orders\/([^/]+)/.exec(buyer.url())?.[1] ?? "";

  await buyer.goto(`/en/orders/${orderId}`);
  await expectOrderTotals(buyer);
  await buyer.getByRole("button", { name: "Request refund" }).click();
  const dialog = buyer.getByRole("dialog");
  await dialog.getByRole("checkbox", { name: "€35.03" }).uncheck();
  await expect(dialog.getByRole("status").getByText("€17.52")).toBeVisible();
  await dialog.getByRole("button", { name: "Return 1 ticket" }).click();
  await expect(buyer.getByRole("button", { name: /^Credit note/ })).toBeVisible();
});

test("the event's statement adds up", SMOKE, async () => {
  await organizer.goto(`/en/organizer/orders/${orderId}`);
  await expectOrderTotals(organizer);
  await expect(organizer.getByRole("button", { name: /^Receipt/ })).toBeVisible();
  await organizer.getByRole("link", { name: "Payouts" }).click();
  await expect(organizer.getByRole("region", { name: "Balance (EUR)" })).toContainText("€51");
  await organizer.getByRole("link", { name: TITLE }).click();
  await expect(organizer.getByRole("row")).toHaveText([
    /Payments from buyers\s*€70\.07/,
    /Refunds\s*-€17\.52/,
    /Revenue\s*€49\.11 net \+ €3\.44 VAT\s*€52\.55/,
    /Platform fee\s*-€1\.55/,
    /Total payout\s*€51\.00/,
    /Paid out\s*€0\.00/,
    /Still to be paid\s*€51\.00/,
  ]);
  expect(await violations(organizer)).toEqual([]);
  for (const [format, content] of Object.entries({ PDF: "%PDF", CSV: "70.07" })) {
    const download = organizer.waitForEvent("download");
    await organizer.getByRole("button", { name: `Download ${format}` }).click();
    expect(await readFile(await (await download).path(), "latin1")).toContain(content);
  }
});

test("a past event is paid out with one transfer", SMOKE, async ({ page }) => {
  const settlement = await findPaidSettlement(page);
  await page.goto("/en/organizer/payouts");
  await page.locator(`main a[href*="${settlement.eventId}"]`).click();
  await expect(page.getByRole("row").last()).toHaveText(/Still to be paid\s*€0\.00/);
  const transfers = page.getByRole("list", { name: "Transfers" }).getByRole("listitem");
  await expect(transfers).toContainText([euros(settlement.paid)]);
  await expect(transfers).toHaveCount(1);
  expect(await violations(page)).toEqual([]);
});

test("a refund after the payout shows a warning and is taken back", SMOKE, async ({ page }) => {
  const settlement = await findPaidSettlement(page);
  const path = `ticketing/events/${settlement.eventId}`;
  const { items } = await api(page, "GET", `${path}/orders?orderStatus=COMPLETED`);
  const order = items.find(
    (item: { refundable: { amount: number } }) => item.refundable.amount > 1,
  );
  await page.goto(`/en/organizer/orders/${order.id}`);
  await page.getByRole("button", { name: "Refund", exact: true }).click();
  const dialog = page.getByRole("dialog");
  await expect(dialog.getByText("This event has already been paid out.")).toBeVisible();
  await dialog.getByRole("radio", { name: "An amount" }).check();
  await dialog.getByLabel("Amount (EUR)").fill("1");
  expect(await violations(page)).toEqual([]);
  await dialog.getByRole("button", { name: "Refund €1" }).click();
  const creditNotes = page.getByRole("button", { name: /^Credit note/ });
  await expect(creditNotes).toHaveCount(order.refunds.length + 1);

  const debt = async () => (await api(page, "GET", `${path}/settlement`)).debt;
  await expect.poll(debt).toBeGreaterThan(settlement.debt);
  // The platform returns its share of the fee, so the debt grows by less than the refund.
  expect(await debt()).toBeLessThan(settlement.debt + 1);
  // The demo payout is less than a day old, so its transfer is reversed before the refund is sent.
  await expect(page.getByText("Refund sent")).toHaveCount(order.refunds.length + 1);
  await page.getByRole("link", { name: "Payouts" }).click();
  await expect(page.getByRole("region", { name: /EUR/ }).first()).toBeVisible();
  await expect(page.getByText("You owe")).toHaveCount(0);
});
