/** A selection in a link to the checkout: `?tickets=<type ID>:2,<type ID>:1`. */
import type { Item } from "@/ticketing/buying/purchase";
import { MAX_TICKETS } from "@/ticketing/offers";

export function formatSelection(quantities: [typeId: string, quantity: number][]): string {
  return quantities
    .filter(([, quantity]) => quantity > 0)
    .map((entry) => entry.join(":"))
    .join();
}

/** Returns one item for each ticket, up to the limit of an order. Malformed entries are omitted. */
export function parseSelection(text: string): Item[] {
  const items = text.split(",", MAX_TICKETS).flatMap((entry) => {
    const [, ticketTypeId = "", quantity = 0] = /^([\w-]{1,64}):(\d{1,3})$/.exec(entry) ?? [];
    return Array.from({ length: Number(quantity) }, () => ({ ticketTypeId, attendeeName: "" }));
  });
  return items.slice(0, MAX_TICKETS);
}
