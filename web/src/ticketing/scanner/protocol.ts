/** The messages of docs/door-protocol.md. All times are milliseconds since the Unix epoch. */

export interface Gate {
  id: string;
  name: string;
  /** Absent if the gate accepts all ticket types. */
  typeIds?: string[];
}

export interface Rules {
  gates: Gate[];
  validFrom?: number;
  validUntil?: number;
  reentry: "never" | "after-check-out" | "free";
  isStrict: boolean;
  isCancelled: boolean;
  revokedTypes: Record<string, "refunded" | "cancelled">;
}

export type Direction = "in" | "out";
export type Revocation = "refunded" | "cancelled" | "disputed" | "unpaid";

/** Where a ticket's holder is, and the scan that recorded it. Empty before the first entry. */
export interface Whereabouts {
  presence?: "inside" | "outside";
  scannedAt?: number;
  gateId?: string;
}

/** The booking of a guest at a table. The balance is in major units, and 0 once it is paid. */
export interface TableBooking {
  orderId: string;
  zoneName: string;
  tableName?: string;
  partySize: number;
  balanceDue: { amount: number; currency: string };
  balanceToReturn?: { amount: number; currency: string };
  isNoShow?: boolean;
}

/** A ticket's units of one add-on, and the redemptions that use them up. */
export interface TicketAddOn {
  id: string;
  quantity: number;
  redemptions: { id: string; at: number }[];
}

export interface Ticket extends Whereabouts {
  id: string;
  typeId: string;
  generation?: number;
  /** The hash of the current short code, salted with `id`. */
  shortCodeHash?: string;
  /** Only in a sealed row, whose `id` is no ticket ID: the UUID, encrypted with the short code. */
  sealedId?: string;
  revoked?: Revocation;
  /** The guest list's cut-off. */
  validUntil?: number;
  table?: TableBooking;
  addOns?: TicketAddOn[];
  /** Only lead devices receive `name`, `group` and `isGuest`. */
  name?: string;
  /** Equal for the tickets of an order that has several. */
  group?: string;
  isGuest?: boolean;
  /** For a lead, the host and the note of a guest list entry. */
  host?: string;
  note?: string;
}

export type Verdict =
  | "accepted"
  | Revocation
  | "replaced"
  | "used"
  | "no-reentry"
  | "too-early"
  | "too-late"
  | "cut-off"
  | "wrong-type"
  | "wrong-gate"
  | "unreadable"
  | "unverified"
  | "forged"
  | "other-event"
  | "unknown";

export type RedemptionVerdict = Verdict | "not-bought" | "redeemed";

export interface EventSummary {
  title: string;
  startsAt?: number;
  timeZone?: string;
  minimumAge?: number;
}

export interface Config {
  device: {
    id: string;
    name: string;
    kind: "scanner" | "lead";
    gateId: string;
    expiresAt: number;
    canSell?: boolean;
  };
  event: EventSummary & { id: string };
  rules: Rules;
  ticketTypes: { id: string; name: string }[];
  addOns?: { id: string; name: string }[];
  hasDoorPayments?: boolean;
  keys: { kid: string; x: string }[];
  serverTime: number;
}

/** A valid ticket of a barred person. `name` and `reason` are empty on a co-host's device. */
export interface BarredTicket {
  ticketId: string;
  type: string;
  attendeeName: string;
  isCheckedIn: boolean;
  name: string;
  reason: string;
}

export interface SyncPage {
  cursor: string;
  hasMore: boolean;
  isReset: boolean;
  config: Config;
  tickets: Ticket[];
  sealedTickets?: Ticket[];
  /** Only for a lead. The last page has the complete list. */
  barredTickets?: BarredTicket[];
}

export interface ScanInput {
  id: string;
  sequence: number;
  action: Direction | "undo" | "walk-in" | "redeem";
  deviceTime: number;
  clockOffset: number;
  code?: string;
  ticketId?: string;
  overrideReason?: string;
  overrideBy?: string;
  undoes?: string;
  count?: number;
  /** Only in a redemption. One that is undone hands out nothing. */
  addOnId?: string;
  isUndone?: boolean;
  verdict?: Verdict;
  isOnline?: boolean;
  gateId?: string;
}

export interface OnlineVerdict {
  verdict: Verdict;
  ticket?: Ticket;
  assignedGateId?: string;
  orderSize?: number;
  otherEvent?: EventSummary;
}

export interface UploadResult {
  id: string;
  status: "stored" | "duplicate" | "invalid";
}
