/**
 * Measures the scanner's local verdict with 100 and with 20,000 stored tickets: `npm run bench`.
 *
 * The target is a ratio of at most 2. The database is an in-memory IndexedDB, so the absolute times
 * are not those of a phone.
 */
import { bench, describe, vi } from "vitest";
import type { Device } from "@/ticketing/scanner/store";
import { FakeDoorServer, issueTicket, openScanner } from "./fakeDoorServer";

/** Pairs a device, and returns a function that judges the next of its tickets. */
async function prepare(ticketCount: number): Promise<() => Promise<void>> {
  vi.stubGlobal("indexedDB", new IDBFactory());
  const server = new FakeDoorServer().install();
  const issued = Array.from({ length: ticketCount }, () => issueTicket());
  server.pages = [issued.map(({ ticket }) => ({ ...ticket, name: "Guest", presence: "outside" }))];
  const scanner = await openScanner();
  await scanner.pair("code");
  await scanner.synchronize();
  const device = (await scanner.readDevice()) as Device;
  let index = 0;
  return async () => {
    const text = issued[index++ % ticketCount]?.text;
    const { ticket } = await scanner.judgeLocally(device, { action: "in", text });
    if (!ticket?.name) throw new Error("The ticket was not read from the database.");
  };
}

const judgeAmongFew = await prepare(100);
const judgeAmongMany = await prepare(20_000);

describe("local verdict", () => {
  bench("100 tickets", judgeAmongFew, { time: 3_000 });
  bench("20,000 tickets", judgeAmongMany, { time: 3_000 });
});
