/** Plays a night with two door devices, and compares its report with totals computed by hand. */
import { readFile } from "node:fs/promises";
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
  pairPhone,
  press,
  requestVoid,
  sell,
  shiftFigure,
} from "./kit/boxOffice";
import { createEvent, type Ticket } from "./kit/events";
import { horizontalOverflow } from "./kit/layout";
import { onboard } from "./kit/payouts";

const runId = `n${Date.now().toString(36)}`;

let organizer: Page;
let eventId = "";
let typeId = "";

const call = (method: string, path: string, data: object) =>
  api(organizer, method, `ticketing/events/${eventId}/${path}`, { data });

/** Sets the door prices: 10 euros until some minutes after the start, and then 15 euros. */
function setDoorPrices(untilMinutes: number) {
  const prices = [{ amount: 10, untilMinutes }, { amount: 15 }];
  return call("PUT", `box-office/prices/${typeId}`, { prices });
}

async function prepareEvent(browser: Browser): Promise<void> {
  organizer = await signUp(browser, "Organization", runId);
  await onboard(organizer);
  eventId = await createEvent(organizer);
  const entry = { type: "Entry", price: 12, currency: "EUR", quantity: 100 };
  typeId = (await call("POST", "ticket-types", entry)).id;
  await setDoorPrices(120);
  await call("POST", "add-ons", { name: "Cloakroom", price: 3 });
  await call("POST", "table-zones", {
    name: "Terrace",
    tables: [{ name: "T1", minParty: 4, maxParty: 10 }],
    rates: [{ name: "Bottle", price: 300, includedGuests: 4, minimumSpend: 150, deposit: 100 }],
  });
  await call("POST", "guest-hosts", { name: "DJ Nina", allowance: 5 });
  await call("POST", "guests", { ticketTypeId: typeId, name: "Lena", host: "DJ Nina" });
}

async function importTickets(): Promise<void> {
  await organizer.goto(`/en/organizer/door?event=${eventId}&tab=outside-tickets`);
  await press(organizer, "Import tickets");
  const dialog = organizer.getByRole("dialog");
  await dialog.locator("textarea").fill("Barcode;Name\nEB-1001;Zoë\nEB-1002;Max\nEB-1003;Ines");
  await dialog.getByLabel("Platform that sold them").fill("Old shop");
  await press(dialog, "Preview");
  await press(dialog, "Import");
  await expect(dialog.getByText("Import complete")).toBeVisible();
}

async function pay(buyer: Page, total: number): Promise<void> {
  await buyer.getByRole("button", { name: "Continue to payment" }).click();
  await buyer.getByRole("button", { name: new RegExp(`^Pay \\D?${total}\\b`) }).click();
  await expect(buyer.getByRole("heading", { name: "You're going!" })).toBeVisible({
    timeout: 30_000,
  });
}

/** Buys two tickets and one cloakroom place, and books the table. Returns the tickets by type. */
async function buyOnline(browser: Browser) {
  const buyer = await signUp(browser, "Member", runId);
  await buyer.goto(`/en/events/${eventId}/tickets`);
  await buyer.getByRole("group", { name: "Entry" }).getByRole("button").last().click();
  await buyer.getByRole("textbox", { name: "Cloakroom" }).fill("1");
  await pay(buyer, 27);
  await buyer.goto(`/en/events/${eventId}`);
  await buyer.getByRole("link", { name: "Book a table Terrace" }).click();
  await pay(buyer, 100);
  const path = `ticketing/users/${(await session(buyer)).id}/tickets`;
  const tickets: (Ticket & { table?: object; addOns?: object[] })[] = (
    await api(buyer, "GET", path)
  ).items;
  await buyer.context().close();
  const codes = (matches: (ticket: (typeof tickets)[number]) => unknown) =>
    tickets.filter(matches).map(({ code }) => code);
  return {
    party: codes(({ table }) => table),
    withCloakroom: codes(({ addOns }) => addOns),
    plain: codes(({ table, addOns }) => !table && !addOns),
  };
}

async function addPhone(browser: Browser, name: string, kind: string): Promise<Page> {
  const device = { name, kind, gateId: "main", canSell: true };
  return pairPhone(browser, (await call("POST", "door/devices", device)).pairingUrl);
}

/** Types codes as a hand scanner does, and expects the same verdict for each. */
async function scan(phone: Page, codes: string[], verdict = /Checked in/): Promise<void> {
  const result = phone.getByRole("region", { name: "Scan result" });
  for (const code of codes) {
    await phone.keyboard.type(`${code}\n`);
    await expect(result.getByRole("heading", { name: verdict })).toBeVisible();
  }
}

function rowsOf(title: string) {
  return organizer.getByRole("group", { name: title, exact: true }).locator("tbody tr, tfoot tr");
}

async function expectTable(title: string, rows: string[]): Promise<void> {
  const read = async () =>
    (await rowsOf(title).allInnerTexts()).map((text) => text.replace(/\s+/g, " ").trim());
  await expect.poll(read).toEqual(rows);
}

async function expectFigures(scope: string, figures: Record<string, string>): Promise<void> {
  const group = organizer.getByRole("group", { name: scope, exact: true });
  for (const [label, value] of Object.entries(figures)) {
    await expect(shiftFigure(group, label)).toHaveText(value);
  }
}

async function download(format: string): Promise<Buffer> {
  const started = organizer.waitForEvent("download");
  await press(organizer, `Download ${format}`);
  return readFile(await (await started).path());
}

test("the report of a whole night equals the totals by hand", async ({ browser }) => {
  test.setTimeout(300_000);
  await prepareEvent(browser);
  await importTickets();
  const codes = await buyOnline(browser);
  const front = await addPhone(browser, "Front", "lead");
  const side = await addPhone(browser, "Side", "scanner");

  await test.step("both devices sell at 10 euros, and one sale is voided", async () => {
    await openShift(front, "Ada", 100);
    await openShift(side, "Ben", 50);
    await sell(front, "Entry", 2, "Cash");
    await sell(front, "Entry", 1, "Card");
    await sell(side, "Entry", 3, "Cash");
    await requestVoid(side, "3 × Entry", "The guests left");
    await approveVoid(front, "Ada");
  });

  await test.step("the price rises to 15 euros", async () => {
    // The event starts in three hours, so the first price ended an hour ago.
    await setDoorPrices(-240);
    for (const phone of [front, side]) {
      await expect(phone.getByText("€15").first()).toBeVisible({ timeout: 30_000 });
    }
    await sell(front, "Entry", 1, "Cash");
  });

  await test.step("the side door sells, scans and counts offline", async () => {
    await side.context().setOffline(true);
    await sell(side, "Entry", 2, "Cash");
    await sell(side, "Entry", 1, "Cash");
    await scan(side, ["EB-1001", "EB-1002", ...codes.plain]);
    await scan(side, ["EB-1001"], /Already scanned|Entry denied/);
    await press(side, "Next");
    await press(side, "Sell");
    await closeShift(side, 90);
  });

  await test.step("the front door admits the table, a ticket and the guest", async () => {
    await scan(front, codes.withCloakroom);
    await front.getByRole("button", { name: "Redeem: Cloakroom" }).click();
    await expect(front.getByRole("heading", { name: "Redeemed" })).toBeVisible();
    await scan(front, codes.party);
    await press(front, "Take balance: €200");
    await press(front.getByRole("dialog"), "Cash");
    await expectResult(front, "Balance paid");
    await press(front, "Scan");
    await press(front, "Search by name");
    const guest = front.getByRole("listitem").filter({ hasText: "Lena" });
    await guest.getByRole("button", { name: "Check in" }).click();
    await expect(front.getByRole("heading", { name: "Checked in" })).toBeVisible();
  });

  await test.step("the report has no money of a shift before its count arrives", async () => {
    await organizer.goto(`/en/organizer/door?event=${eventId}`);
    await organizer.getByRole("link", { name: "Night report" }).click();
    await expect(organizer.getByText("2 shifts are still open")).toBeVisible();
    await expectTable("Sales by payment method", ["Online payment €127", "Total €127"]);
    await expect(organizer.getByRole("main")).not.toContainText(/€(335|235|200|35|20)\b/);
  });

  await test.step("the side door reconnects, and the front door counts", async () => {
    await side.context().setOffline(false);
    await expect(shiftFigure(side, "Difference")).toHaveText("-€5", { timeout: 30_000 });
    await press(front, "Sell");
    await closeShift(front, 335);
    for (const phone of [front, side]) {
      await expectUploaded(phone);
      await expect(phone.getByText("All scans synced")).toBeVisible();
    }
  });

  await test.step("the report adds up", async () => {
    await press(organizer, "Refresh");
    // Online: 2 × 12 + 3 + 100. Door: 3 × 10 + 4 × 15 + 200.
    await expectTable("Sales by channel", [
      "Online 6 6 €127",
      "Box office 7 7 €290",
      "Guest list 1 1 €0",
      "Sold elsewhere 3 2 €0",
      "Total 17 16 €417",
    ]);
    await expectTable("Sales by payment method", [
      "Online payment €127",
      "Cash €280",
      "Card terminal €10",
      "Total €417",
    ]);
    await expectTable("Sales by price", [
      "Entry Online €12 2 €24 –",
      "Cloakroom Add-on · Online €3 1 €3 –",
      "Terrace Table deposit · Online – 1 €100 –",
      "Entry Box office · Card terminal €10 1 €10 –",
      "Entry Box office · Cash €10 2 €20 €30",
      "Entry Box office · Cash €15 4 €60 –",
      "Terrace Table balance · Box office · Cash – 1 €200 –",
      "Entry Guest list €0 1 €0 –",
      "Entry Sold elsewhere €0 3 €0 –",
      "Total €417",
    ]);
    await expectFigures("Ada", { "Cash sales": "€235", Expected: "€335", "Cash difference": "€0" });
    await expectFigures("Ben", { Voided: "€30", Expected: "€95", "Cash difference": "-€5" });
    await expectFigures("Total", { Float: "€150", "Cash sales": "€280", Counted: "€425" });
    await expect(shiftFigure(organizer, "Headcount")).toHaveText("16");
    await expect(rowsOf("Tables")).toHaveText([
      /Terrace.*Arrived\s*4\s*4\s*€100\s*€200\s*€0\s*€150/,
    ]);
    await expectTable("Add-ons", ["Cloakroom 1 1 €3"]);
    await expectTable("Guest list by host", ["DJ Nina 1 1 5"]);
    await expect(rowsOf("Scans by device").locator("td")).toHaveText([..."60000", ..."41000"]);
    await expect(organizer.getByRole("main").locator(".notice")).toHaveText([
      /Staff recorded 1 void/,
    ]);

    expect((await download("CSV")).toString()).toContain("Total,17,16,417.00");
    expect((await download("PDF")).subarray(0, 5).toString()).toBe("%PDF-");
    await organizer.setViewportSize({ width: 360, height: 740 });
    expect(await violations(organizer)).toEqual([]);
    expect(await organizer.evaluate(horizontalOverflow)).toBe(0);
  });

  for (const page of [organizer, front, side]) await page.context().close();
});
