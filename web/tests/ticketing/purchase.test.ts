import { beforeEach, describe, expect, it, vi } from "vitest";

const post = vi.hoisted(() => vi.fn());
vi.mock("@/users/session", () => ({
  session: { value: null },
  userId: { value: "me" },
}));
vi.mock("@/api/client", () => ({
  body: (response: unknown) => response,
  ticketing: { POST: post },
}));
const guestPost = vi.hoisted(() => vi.fn());
vi.mock("@/api/request", () => ({ body: (response: unknown) => response }));
vi.mock("@/ticketing/guest-checkout/api", () => ({
  guestApi: { POST: guestPost },
  cancelGuestOrder: async ({ orderId }: { orderId: string }) => guestPost("cancel", orderId),
}));

import { ApiError } from "@/api/errors";
import { loadTicks, optIns, saveTicks } from "@/ticketing/audience/optIns";
import { currentCart, fillCart, releaseCart } from "@/ticketing/buying/cart";
import {
  buy,
  clearPurchase,
  isUnordered,
  saveSelection,
  heldItems,
  loadPurchase,
  resumePayment,
  type Item,
} from "@/ticketing/buying/purchase";

const oneTicket: Item[] = [{ ticketTypeId: "ett_1", attendeeName: "Ada" }];
const twoTickets: Item[] = [...oneTicket, { ticketTypeId: "ett_1", attendeeName: "" }];

beforeEach(() => {
  const storage = new Map<string, string>();
  vi.stubGlobal("localStorage", {
    getItem: (name: string) => storage.get(name) ?? null,
    setItem: (name: string, value: string) => storage.set(name, value),
    removeItem: (name: string) => storage.delete(name),
  });
  vi.stubGlobal("location", { origin: "https://example.com" });
  const expiresAt = Date.now() / 1_000 + 1_800;
  post.mockResolvedValue({ orderId: "order_1", redirectUrl: "https://pay.example", expiresAt });
});

describe("a purchase", () => {
  it("resumes its payment with the consent that the page shows", async () => {
    optIns.value = [{ organizationId: "club", token: "signed" }];
    const hold = await buy("night", oneTicket, () => undefined);
    post.mockClear();
    expect(await resumePayment("night", hold)).toBe("https://pay.example");
    expect(post).not.toHaveBeenCalled();

    optIns.value = [];
    await resumePayment("night", hold);
    expect(post.mock.calls).toMatchObject([
      [
        "/checkout-sessions",
        { params: { header: { "Idempotency-Key": hold.key } }, body: { optIns: undefined } },
      ],
    ]);
    expect(loadPurchase("night")?.hold?.optInIds).toEqual([]);
    post.mockClear();
  });

  it("keeps its ticks only until it is complete", () => {
    saveTicks("night", ["club"]);
    expect([loadTicks("night"), loadTicks("other")]).toEqual([["club"], undefined]);
    clearPurchase("night");
    expect(loadTicks("night")).toBeUndefined();
  });

  it("cannot be resumed automatically after another tab has ordered the tickets", async () => {
    saveSelection("night", oneTicket);
    expect(isUnordered("night", oneTicket)).toBe(true);
    await buy("night", oneTicket, () => undefined);
    expect(isUnordered("night", oneTicket)).toBe(false);
    clearPurchase("night");
    expect(isUnordered("night", oneTicket)).toBe(false);
  });

  it("keeps its idempotency key until the selection changes", () => {
    const { key } = saveSelection("night", oneTicket);
    expect(saveSelection("night", structuredClone(oneTicket)).key).toBe(key);
    expect(saveSelection("night", twoTickets).key).not.toBe(key);
  });

  it("reuses the hold's idempotency key when the held tickets are selected again", async () => {
    await buy("night", twoTickets, () => undefined);
    const { key } = saveSelection("night", twoTickets);
    expect(heldItems("night")).toEqual(twoTickets);
    expect(saveSelection("night", oneTicket).key).not.toBe(key);
    expect(loadPurchase("night")?.hold?.orderId).toBe("order_1");
    expect(saveSelection("night", twoTickets).key).toBe(key);
  });

  it("releases the previous hold before reserving different tickets", async () => {
    await buy("night", twoTickets, () => undefined);
    post.mockClear().mockResolvedValueOnce({ status: { value: "CANCELLED" } });
    await buy("night", oneTicket, () => undefined);
    const paths = post.mock.calls.map(([path]) => path);
    expect(paths).toEqual(["/orders/{order_id}/cancellation", "/checkout-sessions"]);
  });

  it("recovers and releases a hold whose response was lost before creating another", async () => {
    post.mockRejectedValueOnce(new ApiError(0, "no answer"));
    await expect(buy("night", twoTickets, () => undefined)).rejects.toThrow();
    expect(heldItems("night")).toEqual(twoTickets);
    post.mockClear().mockResolvedValueOnce({ orderId: "order_lost" });
    post.mockResolvedValueOnce({ status: { value: "CANCELLED" } });
    await buy("night", oneTicket, () => undefined);
    expect(post.mock.calls[1]?.[1].params.path).toEqual({ order_id: "order_lost" });
    expect(heldItems("night")).toEqual(oneTicket);
  });

  it("holds nothing when rate limited, but remembers an earlier unconfirmed checkout", async () => {
    async function heldAfter(status: number, items: Item[]): Promise<Item[]> {
      post.mockRejectedValueOnce(new ApiError(status, "not now"));
      await expect(buy("night", items, () => undefined)).rejects.toThrow();
      return heldItems("night");
    }
    expect(await heldAfter(429, twoTickets)).toEqual([]);
    expect(await heldAfter(0, twoTickets)).toEqual(twoTickets);
    expect(await heldAfter(429, oneTicket)).toEqual(twoTickets);
  });

  it("creates no new order if the previous hold has been paid", async () => {
    await buy("night", twoTickets, () => undefined);
    post.mockResolvedValueOnce({ status: { value: "COMPLETED" } });
    const bought = buy("night", oneTicket, () => undefined);
    await expect(bought).rejects.toMatchObject({ code: "paid-meanwhile" });
  });
});

describe("a cart", () => {
  beforeEach(async () => {
    await releaseCart("night");
    let count = 0;
    guestPost.mockReset().mockImplementation((path: string) => {
      if (path === "/carts") count += 1;
      return { orderId: `cart_${count}`, cartToken: `token_${count}`, expiresIn: 600 };
    });
  });

  it("is released when the selection changes, even during its request", async () => {
    await Promise.all([oneTicket, twoTickets, twoTickets].map((items) => fillCart("night", items)));
    expect(guestPost.mock.calls.map(([path]) => path)).toEqual(["/carts", "cancel", "/carts"]);
    expect(currentCart("night")?.orderId).toBe("cart_2");
  });

  it("becomes the order, and is not released afterwards", async () => {
    await fillCart("night", oneTicket);
    await buy("night", oneTicket, () => undefined);
    expect(post.mock.lastCall?.[1].body).toMatchObject({ cartToken: "token_1", language: "en" });
    await releaseCart("night");
    expect(guestPost).toHaveBeenCalledTimes(1);
  });

  it("is replaced by a new order if it has ended", async () => {
    await fillCart("night", oneTicket);
    post.mockRejectedValueOnce(new ApiError(409, "ended", "", "conflict"));
    await buy("night", oneTicket, () => undefined);
    expect(post.mock.lastCall?.[1].body.cartToken).toBeUndefined();
  });
});
