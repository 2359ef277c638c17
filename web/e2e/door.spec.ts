/** Tests that two paired devices scan offline without losing a scan or hiding a duplicate. */
import { expect, test, type Browser, type Page } from "@playwright/test";
import { encode } from "uqr";
import { signUp } from "./kit/accounts";
import { api } from "./kit/api";
import { createEvent, installFakeCamera, sellTickets, type Ticket } from "./kit/events";

interface LoggedScan {
  ticketId: string;
  gateId: string;
  verdict: string;
  isOnline: boolean;
  conflict?: string;
}

const GATES = [
  { id: "north", name: "North" },
  { id: "south", name: "South" },
];
const PAGE_SIZE = 100;

/** Pairs a phone that has no account, and waits until the phone can work offline. */
async function pairDevice(browser: Browser, organizer: Page, door: string, gateId: string) {
  const { pairingUrl } = await api(organizer, "POST", `${door}/devices`, {
    data: { name: `Phone ${gateId}`, kind: "scanner", gateId },
  });
  const viewport = { width: 390, height: 844 };
  const page = await (await browser.newContext({ serviceWorkers: "allow", viewport })).newPage();
  await page.addInitScript(installFakeCamera);
  await page.goto(`/door${new URL(pairingUrl).hash}`);
  await page.getByRole("button", { name: "Pair this device" }).click();
  await expect(page.getByText("Updated just now")).toBeVisible();
  await expect(page.getByText("Not ready for offline use")).toBeHidden();
  await expect(page).toHaveURL(/\/en\/door$/);
  return page;
}

async function expectUnsynced(device: Page, count: number): Promise<void> {
  const text = new RegExp(`^\\s*${count.toLocaleString("en")} unsynced scans?\\s*$`);
  await expect(device.getByText(text)).toBeVisible({ timeout: 120_000 });
}

async function expectVerdict(device: Page, name: string): Promise<void> {
  const result = device.getByRole("region", { name: "Scan result" });
  await expect(result.getByRole("heading", { name })).toBeVisible();
}

/** Types a code key by key, as a hand scanner does. The field need not have the focus. */
async function scanWithWedge(device: Page, text: string): Promise<void> {
  await device.keyboard.type(`${text}\n`);
}

/** Scans offline: two tickets with the camera, and after a reload the others with a hand scanner. */
async function scanOffline(device: Page, tickets: Ticket[]): Promise<void> {
  await device.context().setOffline(true);
  await device.reload();
  await device.getByRole("button", { name: "Scan with camera" }).click();
  for (const [index, { code }] of tickets.entries()) {
    if (index < 2) {
      await device.evaluate(
        (qrModules) => void Object.assign(window, { qrModules }),
        encode(code).data,
      );
      await expectUnsynced(device, index + 1);
    } else if (index === 2 || index === Math.ceil(tickets.length / 2)) {
      await expectUnsynced(device, index);
      await device.reload();
      await expectUnsynced(device, index);
      await scanWithWedge(device, code);
      await expectVerdict(device, "Checked in");
    } else {
      // Typing each character of thousands of codes would take too long.
      await device.keyboard.insertText(code);
      await device.keyboard.press("Enter");
    }
  }
  await expectUnsynced(device, tickets.length);
}

async function listAll(organizer: Page, path: string): Promise<LoggedScan[]> {
  const scans: LoggedScan[] = [];
  let cursor: string | undefined;
  do {
    const params = { limit: PAGE_SIZE, ...(cursor && { cursor }) };
    const page = await api(organizer, "GET", path, { params });
    scans.push(...page.items);
    cursor = page.hasMore ? page.nextCursor : undefined;
  } while (cursor);
  return scans;
}

async function runDoor(browser: Browser, ticketCount: number, duplicateCount: number) {
  const runId = `d${Date.now().toString(36)}`;
  const organizer = await signUp(browser, "Organization", runId);
  const buyer = await signUp(browser, "Member", runId);
  const eventId = await createEvent(organizer);
  const tickets = await sellTickets(organizer, buyer, eventId, ticketCount);
  const door = `ticketing/events/${eventId}/door`;
  await api(organizer, "PUT", `${door}/rules`, {
    data: { gates: GATES, reentry: "never", isStrict: false },
  });
  const north = await pairDevice(browser, organizer, door, "north");
  const south = await pairDevice(browser, organizer, door, "south");

  const northTickets = tickets.slice(0, ticketCount / 2);
  const duplicates = northTickets.slice(0, duplicateCount);
  const southTickets = [...tickets.slice(ticketCount / 2), ...duplicates];
  await Promise.all([scanOffline(north, northTickets), scanOffline(south, southTickets)]);
  for (const device of [north, south]) await device.context().setOffline(false);
  for (const device of [north, south]) {
    await expect(device.getByText("All scans synced")).toBeVisible({ timeout: 300_000 });
  }

  const scans = await listAll(organizer, `${door}/scans`);
  expect(scans.map(({ gateId, ticketId }) => `${gateId} ${ticketId}`).sort()).toEqual(
    [
      ...northTickets.map(({ id }) => `north ${id}`),
      ...southTickets.map(({ id }) => `south ${id}`),
    ].sort(),
  );
  expect(scans.filter(({ verdict, isOnline }) => verdict !== "accepted" || isOnline)).toEqual([]);
  const conflicts = await listAll(organizer, `${door}/conflicts`);
  expect(conflicts.map(({ conflict, ticketId }) => `${conflict} ${ticketId}`).sort()).toEqual(
    duplicates.map(({ id }) => `duplicate ${id}`).sort(),
  );
  expect((await api(organizer, "GET", `${door}/live`)).inside).toBe(ticketCount);

  await scanWithWedge(north, southTickets[0]?.code ?? "");
  await expectVerdict(north, "Entry denied");
  for (const page of [organizer, buyer, north, south]) await page.context().close();
}

test(
  "two offline devices sync all scans and duplicates",
  { tag: "@smoke" },
  async ({ browser }) => {
    test.setTimeout(120_000);
    await runDoor(browser, 12, 2);
  },
);

test("two offline devices lose none of 2,000 codes", async ({ browser }) => {
  test.setTimeout(900_000);
  await runDoor(browser, 2_000, 40);
});
