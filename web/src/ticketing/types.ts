/** Types of the ticketing API that several modules share. */
import type { components } from "@/api/types/ticketing";

export type TicketType = components["schemas"]["TicketTypeView"];
export type Ticket = components["schemas"]["TicketView"];
export type Order = components["schemas"]["OrderView"];
