/** Maps each notification type to its text and link. */
import type { Key, Values } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import type { Kind } from "@/notifications/queries";

export interface NotificationContent {
  key: Key;
  /** The names included in the notification. Missing names are fetched by ID. */
  names: { person?: string; event?: string };
  personId: string;
  eventId: string;
  avatar: string;
  /** The end of a waiting list offer, as a timestamp. */
  expiresAt?: string;
  /** The number of events that were published together with the named one. */
  moreEvents?: number;
  /** The followed artists who play at the new events. */
  artistNames?: string[];
  to: { name: string; params?: Record<string, string>; hash?: string };
}

type Destination =
  "event" | "reviews" | "person" | "tickets" | "sales" | "order" | "invitations" | "checkout";

const DESTINATIONS: Record<Kind, Destination> = {
  like: "event",
  follow: "person",
  review: "reviews",
  new_event: "event",
  "review-replied": "reviews",
  "event-changed": "event",
  "event-cancelled": "event",
  reminder: "event",
  "follow-suggestion": "person",
  "friend-attending": "event",
  "order-confirmed": "tickets",
  "order-refunded": "tickets",
  "ticket-reissued": "tickets",
  "payment-failed": "event",
  "payment-disputed": "event",
  "tickets-sold": "sales",
  "tickets-refunded": "sales",
  "refund-failed": "order",
  "organizer-message": "event",
  "collaboration-invited": "invitations",
  "waiting-list-offer": "checkout",
  "waiting-list-updated": "tickets",
  "resale-updated": "tickets",
  "ticket-received": "tickets",
  "received-ticket-reissued": "tickets",
  "received-ticket-revoked": "tickets",
  "transfer-accepted": "tickets",
  "transfer-expired": "tickets",
};
/** Prefixes of the metadata fields that describe the acting user, as in `followerId`. */
const ACTOR_PREFIXES = ["user", "follower", "creator", "organization"] as const;
/** The texts for each `outcome` or refund `reason`. Any other value gets the text of its type. */
const OUTCOME_KEYS: Partial<Record<Kind, Record<string, Key>>> = {
  "payment-disputed": {
    won: "notifications.dispute-won",
    lost: "notifications.dispute-lost",
    inquiry: "notifications.dispute-inquiry",
    "fraud-warning": "notifications.fraud-warning",
  },
  "event-changed": { "not-published": "notifications.not-published" },
  "received-ticket-revoked": { suspended: "notifications.ticket-suspended" },
  "ticket-received": { reinstated: "notifications.ticket-reinstated" },
  "transfer-accepted": { returnable: "notifications.ticket-returnable" },
  "payment-failed": { "called-off": "notifications.reservation-cancelled" },
  "order-refunded": {
    resold: "notifications.resold-refund",
    "no-show": "notifications.table-released",
  },
  "resale-updated": { resold: "notifications.resold", unsold: "notifications.unsold" },
  "waiting-list-updated": {
    "offer-expired": "notifications.offer-expired",
    "offer-withdrawn": "notifications.offer-withdrawn",
    "list-closed": "notifications.list-closed",
    "sale-closed": "notifications.sale-closed",
    removed: "notifications.removed-from-list",
    "buyer-limit": "notifications.over-buyer-limit",
  },
};

const UNKNOWN: NotificationContent = {
  key: "notifications.unknown",
  names: {},
  personId: "",
  eventId: "",
  avatar: "",
  to: { name: "notifications" },
};

/** Returns the translation key, names and link of a notification. */
export function notificationContent({
  type,
  metadata,
}: {
  type: Kind;
  metadata: Record<string, unknown>;
}): NotificationContent {
  const text = (name: string) => (typeof metadata[name] === "string" ? metadata[name] : "");
  // A long-open tab can receive notification types that a newer release added.
  if (!(type in DESTINATIONS)) return UNKNOWN;
  const prefix = ACTOR_PREFIXES.find((candidate) => text(`${candidate}Id`));
  const personId = prefix ? text(`${prefix}Id`) : "";
  const eventId = text("eventId");
  const outcome = text("outcome") || text("reason");
  const routes = {
    event: {
      name: "event",
      params: { id: eventId },
      ...(type === "new_event" && { query: { source: "follow" } }),
    },
    reviews: { name: "event", params: { id: eventId }, hash: "#reviews" },
    person: { name: "user", params: { id: personId } },
    sales: { name: "sales", params: { id: eventId } },
    tickets: { name: "tickets" },
    checkout: { name: "checkout", params: { id: eventId } },
    order: { name: "order", params: { id: text("orderId") } },
    invitations: { name: "organizerEvents", query: { tab: "invitations" } },
  };
  // When a waiting list closes, the remaining tickets go on general sale.
  let to: NotificationContent["to"] =
    outcome === "list-closed" ? routes.event : routes[DESTINATIONS[type]];
  if (outcome === "not-published") {
    const seriesId = text("seriesId");
    to = { name: seriesId ? "organizerSeries" : "editEvent", params: { id: seriesId || eventId } };
  }
  const isOwnSale = type === "payment-disputed" && metadata.isOrganizer === true;
  const { moreEvents, artistNames } = metadata as { moreEvents?: number; artistNames?: string[] };
  const key = moreEvents ? "notifications.new_events" : (`notifications.${type}` as const);
  return {
    key: OUTCOME_KEYS[type]?.[outcome] ?? key,
    moreEvents,
    artistNames,
    names: { person: prefix && text(`${prefix}Name`), event: text("eventName") },
    personId,
    eventId,
    avatar: prefix ? text(`${prefix}Avatar`) : "",
    expiresAt: text("expiresAt"),
    to: isOwnSale ? { name: "organizerDispute", params: { id: text("orderId") } } : to,
  };
}

/** Returns the placeholder values for a notification's translated text. */
export function messageValues(
  content: NotificationContent,
  others: number,
  person = "",
  event = "",
): Values {
  const { names, expiresAt, moreEvents = 0 } = content;
  return {
    person: names.person || person,
    event: names.event || event,
    others,
    all: others + 1,
    moreEvents,
    deadline: expiresAt ? formatDateTime(expiresAt) : "",
  };
}
