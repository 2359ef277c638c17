import { IntlMessageFormat } from "intl-messageformat";
import { expect, it } from "vitest";
import words from "@/languages/en.json";
import type { Kind, Notification } from "@/notifications/queries";
import { filled, wording } from "@/notifications/wording";

const EVENT = { eventId: "event", eventName: "Night" };

function said(type: Kind, metadata: Notification["metadata"], others = 0): string {
  const about = wording({ type, metadata });
  const format = new IntlMessageFormat(words[about.key], "en", undefined, { ignoreTag: true });
  return format.format(filled(about, others, "(person)", "(event)")) as string;
}

it.each<[Kind, Notification["metadata"], number, string]>([
  ["like", { ...EVENT, userId: "ada", userName: "Ada" }, 0, "Ada likes Night"],
  ["like", { ...EVENT, userId: "ada", userName: "Ada" }, 3, "Ada and 3 more like Night"],
  ["follow", { followerId: "ada", followerName: "Ada" }, 1, "Ada and 1 more follow you"],
  ["review", { eventId: "event", userId: "ada", userName: "Ada" }, 0, "Ada reviewed (event)"],
  ["new_event", { ...EVENT, creatorId: "club", creatorName: "Club" }, 0, "Club announced Night"],
  ["reminder", EVENT, 0, "Night begins soon"],
  [
    "payment-disputed",
    { ...EVENT, outcome: "won" },
    0,
    "The dispute of a payment for Night is decided: the payment stands",
  ],
  ["order-confirmed", { eventId: "event" }, 0, "Your tickets for (event) are ready"],
])("says %s with %o and %i more", (type, metadata, others, expected) => {
  expect(said(type, metadata, others)).toBe(expected);
});

it("looks up whom nobody named", () => {
  const { names, personId } = wording({
    type: "follow-suggestion",
    metadata: { organizationId: "club" },
  });
  expect([names.person, personId]).toEqual(["", "club"]);
});

it("leads to what it is about", () => {
  const to = (type: Kind, metadata: Notification["metadata"]) => wording({ type, metadata }).to;
  expect(to("like", EVENT)).toEqual({ name: "event", params: { id: "event" } });
  expect(to("follow", { followerId: "ada" })).toEqual({ name: "user", params: { id: "ada" } });
  expect(to("tickets-sold", EVENT)).toEqual({ name: "sales", params: { id: "event" } });
  expect(to("order-confirmed", EVENT)).toEqual({ name: "tickets" });
});

it("has words and a place for a kind of a later release", () => {
  const type = "unheard" as Kind;
  expect(words[wording({ type, metadata: {} }).key]).toBe("Reload the page to read this");
  expect(wording({ type, metadata: {} }).to).toEqual({ name: "notifications" });
});
