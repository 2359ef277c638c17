/** The balances of table bookings, from the synced tickets and the device's own payments. */
import { toMinor } from "@/ticketing/box-office/amounts";
import type { BoxOfficeState } from "@/ticketing/box-office/api";
import { database } from "@/ticketing/box-office/store";
import type { Ticket } from "@/ticketing/scanner/protocol";
import { database as doorDatabase, type Device } from "@/ticketing/scanner/store";

export interface Balance {
  orderId: string;
  /** In minor units. It is negative if the box office pays it back. */
  amount: number;
  tableLabel: string;
  /** A guest's name. Only a lead device has it. */
  name?: string;
}

/** How long the server's ticket feed can lag behind a payment. */
const FEED_DELAY_MS = 10_000;

/** Returns whether this device has taken a balance that its synced tickets may still show as due. */
export async function isPaidHere({ syncedAt = 0 }: Device, orderId: string): Promise<boolean> {
  const payments = await (await database()).getAllFromIndex("entries", "orderId", orderId);
  return payments.some(
    ({ stage, sentAt = 0 }) => stage === "queued" || syncedAt < sentAt + FEED_DELAY_MS,
  );
}

/** Returns the balance that is due for a ticket's table, if any. */
export async function balanceOf(
  device: Device,
  state: BoxOfficeState,
  ticket: Ticket,
): Promise<Balance | undefined> {
  return unsettled(device, state, ticket, ticket.table?.balanceDue.amount);
}

async function unsettled(
  device: Device,
  state: BoxOfficeState,
  { table, name }: Ticket,
  amount: number | undefined,
): Promise<Balance | undefined> {
  if (!table || !amount || (await isPaidHere(device, table.orderId))) return undefined;
  return {
    orderId: table.orderId,
    amount: toMinor(amount, state),
    tableLabel: [table.zoneName, table.tableName].filter(Boolean).join(" · "),
    name,
  };
}

/** Returns all balances that are due or to be paid back, ordered by zone and table. */
export async function listBalances(device: Device, state: BoxOfficeState): Promise<Balance[]> {
  const bookings = new Map<string, Ticket>();
  for (const ticket of await (await doorDatabase()).getAll("tickets")) {
    const { table, revoked } = ticket;
    if (table && (!revoked || table.balanceToReturn)) bookings.set(table.orderId, ticket);
  }
  const balances = await Promise.all(
    [...bookings.values()].map((ticket) => {
      const toReturn = ticket.table?.balanceToReturn;
      return toReturn
        ? unsettled(device, state, ticket, -toReturn.amount)
        : balanceOf(device, state, ticket);
    }),
  );
  return balances
    .filter((balance) => balance !== undefined)
    .sort((a, b) => a.tableLabel.localeCompare(b.tableLabel, undefined, { numeric: true }));
}
