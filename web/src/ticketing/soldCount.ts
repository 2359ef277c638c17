/** Derives the number of sold tickets from a ticket type's counters. */
import type { TicketType } from "@/ticketing/types";

/** The API's `soldQuantity` also includes held tickets and those withheld from the general sale. */
export function soldCount(type: TicketType): number {
  return type.soldQuantity - type.heldQuantity - (type.withheldQuantity ?? 0);
}
