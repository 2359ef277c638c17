/** What each notification says, and where it leads. */
import type { Key, Values } from "@/kit/language";
import type { Kind, Notification } from "@/notifications/queries";

export interface Wording {
  key: Key;
  /** Names that are known; others are looked up by the ids. */
  names: { person?: string; event?: string };
  personId: string;
  eventId: string;
  avatar: string;
  to: { name: string; params?: Record<string, string>; hash?: string };
}

type Place = "event" | "reviews" | "person" | "tickets" | "sales" | "order" | "invitations";

const PLACES: Record<Kind, Place> = {
  like: "event",
  follow: "person",
  review: "reviews",
  new_event: "event",
  "review-answered": "reviews",
  "event-changed": "event",
  "event-cancelled": "event",
  reminder: "event",
  "follow-suggestion": "person",
  "friend-goes": "event",
  "order-confirmed": "tickets",
  "order-refunded": "tickets",
  "payment-failed": "event",
  "payment-disputed": "event",
  "tickets-sold": "sales",
  "tickets-refunded": "sales",
  "refund-failed": "order",
  "collaboration-invited": "invitations",
};
/** How those who did something are named in what a notification is about. */
const ROLES = ["user", "follower", "creator", "organization"] as const;
/** What a bank may decide about a disputed payment. */
const OUTCOMES = ["won", "lost"] as const;

const UNKNOWN: Wording = {
  key: "notifications.unknown",
  names: {},
  personId: "",
  eventId: "",
  avatar: "",
  to: { name: "notifications" },
};

/** Returns the wording of a notification. */
export function wording({ type, metadata }: Pick<Notification, "type" | "metadata">): Wording {
  const text = (name: string) => (typeof metadata[name] === "string" ? metadata[name] : "");
  // A tab may be open for longer than a release lasts.
  if (!(type in PLACES)) return UNKNOWN;
  const role = ROLES.find((one) => text(`${one}Id`));
  const personId = role ? text(`${role}Id`) : "";
  const eventId = text("eventId");
  const outcome = OUTCOMES.find((one) => one === text("outcome"));
  const places = {
    event: { name: "event", params: { id: eventId } },
    reviews: { name: "event", params: { id: eventId }, hash: "#reviews" },
    person: { name: "user", params: { id: personId } },
    sales: { name: "sales", params: { id: eventId } },
    tickets: { name: "tickets" },
    order: { name: "order", params: { id: text("orderId") } },
    invitations: { name: "invitations" },
  };
  return {
    key: outcome ? `notifications.dispute-${outcome}` : `notifications.${type}`,
    names: { person: role && text(`${role}Name`), event: text("eventName") },
    personId,
    eventId,
    avatar: role ? text(`${role}Avatar`) : "",
    to: places[PLACES[type]],
  };
}

/** Returns what the places of a wording are filled with. */
export function filled(wording: Wording, others: number, person = "", event = ""): Values {
  const { names } = wording;
  return { person: names.person || person, event: names.event || event, others, all: others + 1 };
}
