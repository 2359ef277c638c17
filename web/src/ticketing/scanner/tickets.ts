/** Reads tickets as this device knows them: the synced state plus its own recent scans. */
import { searchKey } from "@/kit/language";
import { requestOrder } from "@/ticketing/scanner/api";
import type { Ticket } from "@/ticketing/scanner/protocol";
import { database, tokenOf, type Device } from "@/ticketing/scanner/store";

const MAX_RESULTS = 20;

/** Applies the device's latest scan of a ticket, unless the synced state includes or follows it. */
export async function withOwnScans(ticket: Ticket): Promise<Ticket> {
  const scans = await (await database()).getAllFromIndex("scans", "ticketId", ticket.id);
  const latest = scans.findLast((scan) => scan.change);
  if (!latest?.change || latest.stage === "synced") return ticket;
  if ((ticket.scannedAt ?? 0) > latest.change.at) return ticket;
  const { presence, scannedAt, gateId } = latest.change.after;
  return { ...ticket, presence, scannedAt, gateId };
}

/** Returns the stored tickets of a ticket's order. Only a lead device knows the other tickets. */
export async function storedOrder(ticket: Ticket): Promise<Ticket[]> {
  if (!ticket.group) return [ticket];
  return (await database()).getAllFromIndex("tickets", "group", ticket.group);
}

/** Returns the tickets of a scanned code's order, from the server if it responds. */
export async function findOrder(device: Device, ticket: Ticket, code?: string): Promise<Ticket[]> {
  const response = code
    ? await requestOrder(tokenOf(device), code).catch(() => undefined)
    : undefined;
  return Promise.all((response?.tickets ?? (await storedOrder(ticket))).map(withOwnScans));
}

/** Loads the names, and returns a function that finds the orders matching all words of a query. */
export async function createNameSearch(): Promise<(query: string) => Promise<Ticket[][]>> {
  const tickets = await (await database()).getAll("tickets");
  const names = tickets.map((ticket) => ({ ticket, key: searchKey(ticket.name ?? "") }));
  return async (query) => {
    const words = searchKey(query).split(/\s+/).filter(Boolean);
    const matches = new Map<string, Ticket>();
    for (const { ticket, key } of names) {
      // An empty query lists the guest list.
      const isMatch = words.length ? words.every((word) => key.includes(word)) : ticket.isGuest;
      if (isMatch) matches.set(ticket.group ?? ticket.id, ticket);
      if (matches.size === MAX_RESULTS) break;
    }
    return Promise.all([...matches.values()].map(currentOrder));
  };
}

async function currentOrder(match: Ticket): Promise<Ticket[]> {
  const ticket = (await (await database()).get("tickets", match.id)) ?? match;
  return Promise.all((await storedOrder(ticket)).map(withOwnScans));
}
