/** Recognizes a short code without a connection. See docs/ticket-codes.md. */
import type { Ticket } from "@/ticketing/scanner/protocol";
import { database } from "@/ticketing/scanner/store";

const HASH_LENGTH = 16;
const UUID_LENGTH = 32;

/** Returns the ticket of a short code, with the code's generation. Each row has its own salt. */
export async function findByShortCode(shortCode: string): Promise<Ticket | undefined> {
  const rows = await (await database()).getAll("tickets");
  const digests = await Promise.all(rows.map(({ id }) => sha256(`${id}\n${shortCode}`)));
  const index = rows.findIndex(
    ({ shortCodeHash }, row) => shortCodeHash === digests[row]?.slice(0, HASH_LENGTH),
  );
  const row = rows[index];
  return row && unsealed(row, digests[index] ?? "");
}

/** Returns the ticket of a row, given the digest of the row's ID and its code. */
export function unsealed(row: Ticket, digest: string): Ticket {
  if (!row.sealedId) return row;
  const pad = digest.slice(HASH_LENGTH, HASH_LENGTH + UUID_LENGTH);
  const uuid = (BigInt(`0x${row.sealedId}`) ^ BigInt(`0x${pad}`))
    .toString(16)
    .padStart(UUID_LENGTH, "0")
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  return { id: `ticket_${uuid}`, typeId: row.typeId, generation: 0 };
}

/** Returns the add-ons of a ticket that the device knows only as a sealed row. */
export async function sealedAddOns(ticketId: string): Promise<Ticket["addOns"]> {
  const rowId = `sealed_${(await sha256(ticketId)).slice(0, HASH_LENGTH)}`;
  return (await (await database()).get("tickets", rowId))?.addOns;
}

export async function sha256(text: string): Promise<string> {
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text));
  return Array.from(new Uint8Array(digest), (byte) => byte.toString(16).padStart(2, "0")).join("");
}
