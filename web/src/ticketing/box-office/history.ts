/** The payments of the current shift, as the cashier sees them. No total is ever computed. */
import { formatMinor, type Currency } from "@/ticketing/box-office/amounts";
import type { Void } from "@/ticketing/box-office/api";
import { totalOf } from "@/ticketing/box-office/offers";
import { database, serverShift, type StoredEntry, type Till } from "@/ticketing/box-office/store";
import { describePayment } from "@/ticketing/box-office/texts";
import type { Config } from "@/ticketing/scanner/protocol";

export interface ListedPayment {
  entry: StoredEntry;
  voidState?: Void["state"];
}

/** Returns the payments of a till's shift, newest first. */
export async function listPayments(till: Till): Promise<ListedPayment[]> {
  const stored = await (await database()).getAllFromIndex("entries", "eventId", till.eventId);
  const entries = stored.filter(({ input }) => input.shiftId === till.shift?.id);
  const voidStates = new Map<unknown, Void["state"]>();
  for (const { input, stage } of entries) {
    if (input.kind !== "void" || stage === "invalid") continue;
    const known = serverShift(till)?.voids.find(({ id }) => id === input.id);
    voidStates.set(input.targetId, known?.state ?? "pending");
  }
  return entries
    .filter(({ input }) => input.tender)
    .map((entry) => ({ entry, voidState: voidStates.get(entry.input.id) }))
    .reverse();
}

/** Returns a text such as `€20 · 2 × Entry · Cash`. */
export function describeEntry(entry: StoredEntry, config: Config, currency: Currency): string {
  const { amount, lines, tender } = entry.input;
  const namedLines = (lines ?? []).map(({ typeId, quantity }) => ({
    typeName: config.ticketTypes.find(({ id }) => id === typeId)?.name ?? "",
    quantity,
  }));
  const payment = describePayment({ lines: namedLines, tender, tableLabel: entry.tableLabel });
  return `${formatMinor(amount ?? totalOf(lines ?? []), currency)} · ${payment}`;
}
