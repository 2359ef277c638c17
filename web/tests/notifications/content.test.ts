import { IntlMessageFormat } from "intl-messageformat";
import { expect, it } from "vitest";
import words from "@/languages/en.json";
import type { Kind } from "@/notifications/queries";
import { messageValues, notificationContent } from "@/notifications/content";

const EVENT = { eventId: "event", eventName: "Night" };

function render(type: Kind, metadata: Record<string, unknown>, others = 0): string {
  const content = notificationContent({ type, metadata });
  const format = new IntlMessageFormat(words[content.key], "en", undefined, { ignoreTag: true });
  return format.format(messageValues(content, others, "(person)", "(event)")) as string;
}

it.each<[Kind, Record<string, unknown>, number, string]>([
  ["like", { ...EVENT, userId: "ada", userName: "Ada" }, 0, "Ada liked Night"],
  ["like", { ...EVENT, userId: "ada", userName: "Ada" }, 3, "Ada and 3 others liked Night"],
  [
    "follow",
    { followerId: "ada", followerName: "Ada" },
    1,
    "Ada and 1 other started following you",
  ],
  ["review", { eventId: "event", userId: "ada", userName: "Ada" }, 0, "Ada reviewed (event)"],
  [
    "new_event",
    { ...EVENT, creatorId: "club", creatorName: "Club", moreEvents: 7 },
    0,
    "Club announced Night and 7 more events",
  ],
  ["new_event", { ...EVENT, creatorId: "club", creatorName: "Club" }, 0, "Club announced Night"],
  ["reminder", EVENT, 0, "Night starts soon"],
  [
    "payment-disputed",
    { ...EVENT, outcome: "won" },
    0,
    "Dispute closed for Night: the payment was upheld",
  ],
  [
    "payment-failed",
    { ...EVENT, outcome: "called-off" },
    0,
    "Your reservation for Night was cancelled",
  ],
  ["order-confirmed", { eventId: "event" }, 0, "Your tickets for (event) are ready"],
  [
    "waiting-list-updated",
    { ...EVENT, outcome: "offer-expired" },
    0,
    "Your ticket offer for Night has expired",
  ],
  ["waiting-list-updated", { ...EVENT, outcome: "newer" }, 0, "Waiting list update for Night"],
  [
    "resale-updated",
    { ...EVENT, outcome: "unsold" },
    0,
    "Your ticket for Night was not resold and is yours again",
  ],
  [
    "order-refunded",
    { ...EVENT, reason: "resold" },
    0,
    "Your ticket for Night was resold, and your refund has been issued",
  ],
  ["ticket-received", EVENT, 0, "You received a ticket for Night"],
])(
  "renders a %s notification with %o and %i grouped others",
  (type, metadata, others, expected) => {
    expect(render(type, metadata, others)).toBe(expected);
  },
);

it("returns the user ID to look up when the notification has no name", () => {
  const { names, personId } = notificationContent({
    type: "follow-suggestion",
    metadata: { organizationId: "club" },
  });
  expect([names.person, personId]).toEqual(["", "club"]);
});

it("links each notification type to the related page", () => {
  const to = (type: Kind, metadata: Record<string, unknown>) =>
    notificationContent({ type, metadata }).to;
  expect(to("like", EVENT)).toEqual({ name: "event", params: { id: "event" } });
  expect(to("new_event", EVENT)).toMatchObject({ name: "event", query: { source: "follow" } });
  expect(to("follow", { followerId: "ada" })).toEqual({ name: "user", params: { id: "ada" } });
  expect(to("tickets-sold", EVENT)).toEqual({ name: "sales", params: { id: "event" } });
  expect(to("order-confirmed", EVENT)).toEqual({ name: "tickets" });
  expect(to("waiting-list-offer", EVENT)).toEqual({ name: "checkout", params: { id: "event" } });
  expect(to("waiting-list-updated", { ...EVENT, outcome: "list-closed" }).name).toBe("event");
  expect(to("received-ticket-revoked", EVENT)).toEqual({ name: "tickets" });
});

it("uses a fallback text and link for an unknown notification type", () => {
  const type = "unheard" as Kind;
  expect(words[notificationContent({ type, metadata: {} }).key]).toBe(
    "Reload the page to see this notification",
  );
  expect(notificationContent({ type, metadata: {} }).to).toEqual({ name: "notifications" });
});
