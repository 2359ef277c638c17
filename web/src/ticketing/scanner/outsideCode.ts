/** Recognizes the code of a ticket that another platform sold. See docs/ticket-codes.md. */
import { parseOutsideCode } from "@/ticketing/check-in/ticketCode";
import type { Config, Ticket } from "@/ticketing/scanner/protocol";
import { sha256, unsealed } from "@/ticketing/scanner/shortCode";
import { database } from "@/ticketing/scanner/store";

const HASH_LENGTH = 32;

/** Returns the imported ticket that has a scanned text as its code. Works offline. */
export async function findByOutsideCode(config: Config, text: string): Promise<Ticket | undefined> {
  const code = parseOutsideCode(text);
  if (!code) return undefined;
  const hash = await sha256(`${config.event.id}\n${code}`);
  const row = await (await database()).get("tickets", `outside_${hash.slice(0, HASH_LENGTH)}`);
  return row && unsealed(row, await sha256(`${row.id}\n${code}`));
}

/** Returns a scanned text as the server needs it, but only if it is the code of an outside ticket. */
export async function sendableOutsideCode(
  config: Config,
  text: string,
): Promise<string | undefined> {
  return (await findByOutsideCode(config, text)) && parseOutsideCode(text);
}
