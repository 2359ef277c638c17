/** Promo codes, promoters' refs and guest buyers in the checkout request. */
import { beforeEach, expect, it, vi } from "vitest";

const { post, guestPost, cancelGuestOrder, userId } = vi.hoisted(() => ({
  post: vi.fn(),
  guestPost: vi.fn(),
  cancelGuestOrder: vi.fn(),
  userId: { value: "me" },
}));
vi.mock("@/users/session", () => ({ session: { value: null }, userId }));
vi.mock("@/api/client", () => ({
  body: (response: unknown) => response,
  ticketing: { POST: post },
}));
vi.mock("@/ticketing/guest-checkout/api", () => ({
  bearer: (token: string) => ({ token }),
  guestApi: { POST: guestPost },
  cancelGuestOrder,
}));

import { ApiError } from "@/api/errors";
import { promotionOf, type Promotion } from "@/ticketing/buying/promotion";
import { buy } from "@/ticketing/buying/purchase";
import { useGuestBuyer } from "@/ticketing/guest-checkout/storage";

const CHECKOUT = { orderId: "order_1", redirectUrl: "https://pay.example", expiresAt: 4e9 };
const local = new Map<string, string>();

function stubStorage(name: string, items: Map<string, string>): void {
  vi.stubGlobal(name, {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => items.set(key, value),
    removeItem: (key: string) => items.delete(key),
  });
}

function buyOne(promotion?: Promotion) {
  const items = [{ ticketTypeId: "ett_1", attendeeName: "" }];
  return buy("event_1", items, () => undefined, undefined, promotion);
}

function confirmGuest(email: string): void {
  userId.value = "";
  useGuestBuyer().value = { name: "Nora", address: { email, token: "guest-token" } };
}

beforeEach(() => {
  userId.value = "me";
  local.clear();
  stubStorage("localStorage", local);
  stubStorage("sessionStorage", new Map());
  vi.stubGlobal("location", { origin: "https://example.com" });
  post.mockReset().mockResolvedValue({ ...CHECKOUT, status: { value: "CANCELLED" } });
  guestPost.mockReset().mockResolvedValue({ ...CHECKOUT, orderToken: "order-token" });
  cancelGuestOrder.mockReset().mockResolvedValue(true);
});

it.each([
  [
    { code: " friends ", ref: "night-owl", other: "x" },
    { code: "FRIENDS", ref: "night-owl" },
  ],
  [{ code: ["a1b", "c2d"], ref: "not a ref" }, { code: "A1B" }],
  [{ code: null, ref: "" }, {}],
  [{ source: "feed", campaign: "c1" }, { source: "feed" }],
  [{ source: "campaign", campaign: "a b" }, { source: "campaign" }],
  [{ source: "promoter" }, {}],
])("reads the promotion from the query %j", (query, promotion) => {
  expect(promotionOf(query)).toEqual(promotion);
});

it("sends the promotion, and keeps it in the URL for a cancelled payment", async () => {
  await buyOne({ code: "FRIENDS", ref: "owl" });
  expect(post.mock.calls[0]?.[1].body).toMatchObject({
    code: "FRIENDS",
    ref: "owl",
    cancelUrl: "https://example.com/en/events/event_1/tickets?code=FRIENDS&ref=owl",
  });
});

it("sends the source, and keeps it in the URL for a cancelled payment", async () => {
  await buyOne(promotionOf({ source: "campaign", campaign: "c1" }));
  expect(post.mock.calls[0]?.[1].body).toMatchObject({
    source: "campaign",
    campaign: "c1",
    cancelUrl: "https://example.com/en/events/event_1/tickets?source=campaign&campaign=c1",
  });
});

it("releases the hold and uses a new idempotency key if the code changes", async () => {
  const first = await buyOne();
  const second = await buyOne({ code: "FRIENDS" });
  expect(second.key).not.toBe(first.key);
  expect(post.mock.calls[1]?.[0]).toBe("/orders/{order_id}/cancellation");
});

it("repeats the identical request after a lost response, even if the ref has changed", async () => {
  post.mockRejectedValueOnce(new ApiError(0, "no response"));
  await expect(buyOne({ code: "FRIENDS", ref: "owl" })).rejects.toThrow();
  await buyOne({ code: "FRIENDS" });
  expect(post.mock.calls[1]).toEqual(post.mock.calls[0]);
});

it("does not wait for the limit on invalid codes to end", async () => {
  post.mockRejectedValueOnce(new ApiError(429, "", "", "too-many-guesses", 900));
  await expect(buyOne({ code: "FRIENDS" })).rejects.toMatchObject({ code: "too-many-guesses" });
});

it("remembers a guest's order token, and keeps it out of the provider's URLs", async () => {
  confirmGuest("nora@example.com");
  await buyOne({ ref: "owl" });
  expect(guestPost.mock.calls[0]?.[1]).toMatchObject({
    headers: { token: "guest-token" },
    body: {
      items: [{ attendeeName: "Nora" }],
      successUrl: "https://example.com/en/guest/orders/{ORDER_ID}#return={RETURN_TOKEN}",
    },
  });
  expect(local.get("guest-order:order_1")).toContain("order-token");
});

it("releases a guest's hold when the address changes, even if its link is invalid", async () => {
  confirmGuest("nora@example.com");
  const first = await buyOne();
  confirmGuest("ada@example.com");
  cancelGuestOrder.mockRejectedValueOnce(new ApiError(401, "revoked"));
  expect((await buyOne()).key).not.toBe(first.key);
  expect(cancelGuestOrder).toHaveBeenCalledWith({ orderId: "order_1", token: "order-token" });
});
