/** Tests the box office on paired phones, from the door prices to the count. */
import { expect, test, type Browser, type Page } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";
import {
  approveVoid,
  closeShift,
  expectResult,
  expectUploaded,
  openShift,
  openShiftMenu,
  pairPhone,
  press,
  requestVoid,
  sell,
  shiftFigure,
} from "./kit/boxOffice";
import { createEvent } from "./kit/events";
import { clippedTexts, horizontalOverflow } from "./kit/layout";
import { onboard } from "./kit/payouts";
import { scanScreenshot } from "./kit/qrCodes";

const MAX_TAPS = 3;
const runId = `b${Date.now().toString(36)}`;

let organizer: Page;

test.describe.configure({ timeout: 120_000 });

test.beforeAll(async ({ browser }) => {
  organizer = await signUp(browser, "Organization", runId);
  await onboard(organizer);
});

test.afterAll(() => organizer.context().close());

/** Creates an event with the ticket type `Entry`. Returns its IDs and its path in the API. */
async function createNight() {
  const eventId = await createEvent(organizer);
  const path = `ticketing/events/${eventId}`;
  const data = { type: "Entry", price: 12, currency: "EUR", quantity: 100 };
  const { id: typeId } = await api(organizer, "POST", `${path}/ticket-types`, { data });
  return { eventId, typeId, path };
}

/** Creates an event whose tickets cost 10 euros at the door, with 3 for offline sales. */
async function createPricedNight() {
  const night = await createNight();
  const data = { prices: [{ amount: 10 }], offlineQuota: 3 };
  await api(organizer, "PUT", `${night.path}/box-office/prices/${night.typeId}`, { data });
  return night;
}

async function addPhone(browser: Browser, path: string, kind: string, canSell: boolean) {
  const data = { name: canSell ? "Till" : "Lead", kind, gateId: "main", canSell };
  const { pairingUrl } = await api(organizer, "POST", `${path}/door/devices`, { data });
  return pairPhone(browser, pairingUrl);
}

async function listEntries(path: string): Promise<{ kind: string; conflict?: string }[]> {
  const [shift] = (await api(organizer, "GET", `${path}/box-office/shifts`)).items;
  return (await api(organizer, "GET", `${path}/box-office/shifts/${shift.id}/entries`)).items;
}

async function countInside(path: string): Promise<number> {
  return (await api(organizer, "GET", `${path}/door/live`)).inside;
}

async function expectUsable(page: Page): Promise<void> {
  expect(await violations(page)).toEqual([]);
  expect(await page.evaluate(clippedTexts)).toEqual([]);
  expect(await page.evaluate(horizontalOverflow)).toBe(0);
}

/** Counts what the page receives during `task`: touches, key presses and scrolling. */
async function measureInput(phone: Page, task: () => Promise<void>) {
  const input = await phone.evaluateHandle(() => {
    const counts = { taps: 0, otherInput: 0, highestTap: 1 };
    window.addEventListener("pointerdown", ({ clientY }) => {
      counts.taps += 1;
      counts.highestTap = Math.min(counts.highestTap, clientY / innerHeight);
    });
    for (const type of ["keydown", "scroll"]) {
      window.addEventListener(type, () => (counts.otherInput += 1), true);
    }
    return counts;
  });
  await task();
  return input.jsonValue();
}

test(
  "a cash sale of two tickets takes at most three taps",
  { tag: "@smoke" },
  async ({ browser }) => {
    const { eventId, path } = await createNight();
    await organizer.goto(`/en/organizer/door?event=${eventId}&tab=box-office`);
    await press(organizer, "Set prices Entry");
    await organizer.getByLabel("Price (EUR)").fill("10");
    await press(organizer, "Add a later price");
    await organizer.getByLabel("Price (EUR)").last().fill("15");
    await expectUsable(organizer);
    await press(organizer, "Save");
    await expect(organizer.getByText(/€10 until .* · €15/)).toBeVisible();
    await press(organizer, "Devices");
    await press(organizer, "Pair a device");
    await organizer.getByRole("dialog").getByRole("textbox").fill("Till");
    await organizer.getByLabel("Use as a box office").check();
    await press(organizer, "Show pairing code");
    const link = organizer.getByRole("dialog", { name: "Pair a device" }).getByRole("textbox");
    await expect(link).toHaveValue(/\/door#/);
    const phone = await pairPhone(browser, await link.inputValue());
    await openShift(phone, "Ada", 100);
    await press(phone, "Scan");

    const tap = (name: string) => phone.getByRole("button", { name, exact: true }).tap();
    const sellTwo = async () => {
      await tap("2");
      await tap("Cash");
      await expectResult(phone, /Admit 2 guests\s*€20 · 2 × Entry · Cash/);
    };
    const fromScanner = await measureInput(phone, () => tap("Sell").then(sellTwo));
    // The next sale starts on the result of the previous one, so dismissing it would count.
    const nextSale = await measureInput(phone, sellTwo);

    test.info().annotations.push({
      type: "taps",
      description: `${fromScanner.taps} from the scanner, ${nextSale.taps} for the next sale`,
    });
    expect(fromScanner).toMatchObject({ taps: MAX_TAPS, otherInput: 0 });
    expect(nextSale).toMatchObject({ taps: MAX_TAPS - 1, otherInput: 0 });
    // A thumb reaches the lower half of the screen.
    expect(fromScanner.highestTap).toBeGreaterThan(0.5);
    await expectUploaded(phone);
    expect(await countInside(path)).toBe(4);
    await expectUsable(phone);

    await press(phone, "Pay online");
    const url = await scanScreenshot(phone.getByRole("img", { name: /online checkout/ }));
    const guest = await (await browser.newContext()).newPage();
    await guest.goto(url);
    await expect(guest).toHaveURL(`/en/events/${eventId}/tickets`);
    await expect(guest.getByRole("button", { name: "Continue to payment" })).toBeVisible();
    for (const page of [phone, guest]) await page.context().close();
  },
);

test("offline sales from two tabs are uploaded once, before the count", async ({ browser }) => {
  const { eventId, path } = await createPricedNight();
  const phone = await addPhone(browser, path, "scanner", true);
  await openShift(phone, "Ada", 100);

  await phone.context().setOffline(true);
  await phone.reload();
  await expect(phone.getByText("3 left offline")).toBeVisible();
  await press(phone, "2");
  await phone.getByRole("button", { name: "Cash", exact: true }).dblclick();
  await expectResult(phone, "Admit 2 guests");
  const secondTab = await phone.context().newPage();
  await secondTab.goto("/en/door");
  await press(secondTab, "Sell");
  await expect(secondTab.getByRole("button", { name: "2", exact: true })).toBeDisabled();
  await sell(secondTab, "Entry", 1, "Cash");
  await expect(phone.getByText("0 left offline")).toBeVisible();
  await closeShift(phone, 125);
  await expect(phone.getByText("Your count of €125 is saved")).toBeVisible();
  await expect(phone.getByText("3 unsynced box office entries")).toBeVisible();

  await phone.context().setOffline(false);
  for (const tab of [phone, secondTab]) {
    await expect(shiftFigure(tab, "Expected")).toHaveText("€130");
    await expect(shiftFigure(tab, "Difference")).toHaveText("-€5");
  }
  await expectUsable(phone);
  const entries = await listEntries(path);
  expect(entries.map(({ kind }) => kind)).toEqual(["open", "sale", "sale", "close"]);
  expect(entries.filter(({ conflict }) => conflict)).toEqual([]);
  expect(await countInside(path)).toBe(3);

  await organizer.goto(`/en/organizer/door?event=${eventId}&tab=box-office`);
  await press(organizer, "Details Ada · Till");
  await expect(shiftFigure(organizer, "Tickets in cash")).toHaveText("€30");
  await expect(organizer.getByText("2 × Entry · Cash")).toBeVisible();
  await expectUsable(organizer);
  await phone.context().close();
});

test("a void needs a lead, and the cashier counts without seeing the sum", async ({ browser }) => {
  const { eventId, path } = await createPricedNight();
  const phone = await addPhone(browser, path, "lead", true);
  const lead = await addPhone(browser, path, "lead", false);
  await openShift(phone, "Ada", 100);
  await sell(phone, "Entry", 2, "Cash");
  await sell(phone, "Entry", 3, "Cash");
  await sell(phone, "Entry", 4, "Card");
  await press(phone, "1");
  await press(phone, "Free");
  await phone.getByLabel("Reason").fill("The DJ's driver");
  await press(phone, "Admit for free");
  await expectResult(phone, "€0 · 1 × Entry · Free");
  await openShiftMenu(phone, "Cash in or out");
  await phone.getByLabel("Amount").fill("12.50");
  await phone.getByLabel("Reason").fill("Ice");
  await press(phone, "Save");
  await expectResult(phone, "€12.50 · Ice");

  await requestVoid(phone, "2 × Entry", "The guests left");
  await expect(phone.getByText("Void waiting for approval · €20")).toBeVisible();
  await expect(phone.getByRole("button", { name: "void to approve" })).toBeHidden();
  await expect(lead.getByRole("button", { name: "Sell" })).toBeHidden();
  await approveVoid(lead, "Bea");
  await expect(phone.getByText("Void approved · €20")).toBeVisible();
  await requestVoid(phone, "3 × Entry", "Mistake");
  await organizer.goto(`/en/organizer/door?event=${eventId}&tab=box-office`);
  await press(organizer, "Reject");
  await expect(phone.getByText("Void rejected · €30")).toBeVisible();

  await openShiftMenu(phone, "Close shift");
  await expect(phone.getByText("117.50")).toHaveCount(0);
  await expectUsable(phone);
  await phone.keyboard.press("Escape");
  await closeShift(phone, 117.5);
  await expect(shiftFigure(phone, "Expected")).toHaveText("€117.50");
  await expect(shiftFigure(phone, "Difference")).toHaveText("€0");
  await expect(shiftFigure(phone, "Card terminal")).toHaveText("€40");
  expect(await countInside(path)).toBe(8);
  for (const page of [phone, lead]) await page.context().close();
});

test("a scan leads to the door price after a cut-off, and to a table's balance", async ({
  browser,
}) => {
  const { eventId, typeId, path } = await createPricedNight();
  const validUntil = new Date(Date.now() - 60_000).toISOString();
  await api(organizer, "POST", `${path}/guests`, {
    data: { ticketTypeId: typeId, name: "Late Lena", validUntil },
  });
  const zone = await api(organizer, "POST", `${path}/table-zones`, {
    data: {
      name: "Terrace",
      currency: "EUR",
      tables: [{ name: "T1", minParty: 1, maxParty: 4 }],
      rates: [{ name: "Bottle", price: 200, includedGuests: 4 }],
    },
  });
  const buyer = await signUp(browser, "Member", runId);
  const { id: userId } = await session(buyer);
  const items = [{ ticketTypeId: zone.id, attendeeName: "Tom", tableRateId: zone.rates[0].id }];
  await api(buyer, "POST", "ticketing/checkout-sessions", {
    data: { userId, items, successUrl: buyer.url(), cancelUrl: buyer.url() },
  });
  const [ticket] = (await api(buyer, "GET", `ticketing/users/${userId}/tickets`)).items;
  const phone = await addPhone(browser, path, "lead", true);
  await openShift(phone, "Ada", 0);

  await press(phone, "Scan");
  await press(phone, "Search by name");
  await press(phone, "Check in");
  await press(phone, "Sell Entry for €10");
  await press(phone, "Cash");
  await expectResult(phone, "€10 · 1 × Entry · Cash");
  await openShiftMenu(phone, "Table balances");
  await expect(phone.getByRole("button", { name: /Terrace.*Tom · €200/ })).toBeVisible();
  await phone.keyboard.press("Escape");

  // A hand scanner works while the box office is on the screen.
  await phone.keyboard.type(`${ticket.code}\n`);
  await press(phone, "Take balance: €200");
  await press(phone.getByRole("dialog"), "Cash");
  await expectResult(phone, "Balance paid");
  await openShiftMenu(phone, "Table balances");
  await expect(phone.getByText("No table has a balance to pay.")).toBeVisible();
  await phone.keyboard.press("Escape");

  await organizer.goto(`/en/organizer/door?event=${eventId}&tab=box-office`);
  await press(organizer, "Close shift Ada · Till");
  await organizer.getByLabel("Cash in the drawer").fill("210");
  await press(organizer, "Continue");
  await press(organizer, "Confirm count");
  await expect(shiftFigure(organizer, "Table balances in cash")).toHaveText("€200");
  await expect(shiftFigure(phone, "Difference")).toHaveText("€0");
  for (const page of [phone, buyer]) await page.context().close();
});
