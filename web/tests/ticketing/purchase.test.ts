import { beforeEach, describe, expect, it, vi } from "vitest";

const post = vi.hoisted(() => vi.fn());
vi.mock("@/users/session", () => ({
  session: { value: null },
  userId: { value: "me" },
}));
vi.mock("@/api/client", () => ({ body: (answer: unknown) => answer, ticketing: { POST: post } }));

import { Failure } from "@/api/failure";
import { buy, choose, held, recall, type Item } from "@/ticketing/buying/purchase";

const one: Item[] = [{ ticketTypeId: "ett_1", attendeeName: "Ada" }];
const two: Item[] = [...one, { ticketTypeId: "ett_1", attendeeName: "" }];

beforeEach(() => {
  const kept = new Map<string, string>();
  vi.stubGlobal("localStorage", {
    getItem: (name: string) => kept.get(name) ?? null,
    setItem: (name: string, value: string) => kept.set(name, value),
  });
  vi.stubGlobal("location", { origin: "https://example.com" });
  const expiresAt = Date.now() / 1_000 + 1_800;
  post.mockResolvedValue({ orderId: "order_1", redirectUrl: "https://pay.example", expiresAt });
});

describe("a purchase", () => {
  it("is the same order until something else is chosen", () => {
    const { key } = choose("night", one);
    expect(choose("night", structuredClone(one)).key).toBe(key);
    expect(choose("night", two).key).not.toBe(key);
  });

  it("is found again once it is held, whatever was chosen in between", async () => {
    await buy("night", two, () => undefined);
    const { key } = choose("night", two);
    expect(held("night")).toEqual(two);
    expect(choose("night", one).key).not.toBe(key);
    expect(recall("night")?.hold?.orderId).toBe("order_1");
    expect(choose("night", two).key).toBe(key);
  });

  it("gives up what was held before it holds something else", async () => {
    await buy("night", two, () => undefined);
    post.mockClear().mockResolvedValueOnce({ status: { value: "CANCELLED" } });
    await buy("night", one, () => undefined);
    const paths = post.mock.calls.map(([path]) => path);
    expect(paths).toEqual(["/orders/{order_id}/cancellation", "/checkout-sessions"]);
  });

  it("whose answer was lost may be held, and is given up for another", async () => {
    post.mockRejectedValueOnce(new Failure(0, "no answer"));
    await expect(buy("night", two, () => undefined)).rejects.toThrow();
    expect(held("night")).toEqual(two);
    post.mockClear().mockResolvedValueOnce({ orderId: "order_lost" });
    post.mockResolvedValueOnce({ status: { value: "CANCELLED" } });
    await buy("night", one, () => undefined);
    expect(post.mock.calls[1]?.[1].params.path).toEqual({ order_id: "order_lost" });
    expect(held("night")).toEqual(one);
  });

  it("that is turned away holds nothing, and does not forget one whose answer was lost", async () => {
    async function heldAfter(status: number, items: Item[]): Promise<Item[]> {
      post.mockRejectedValueOnce(new Failure(status, "not now"));
      await expect(buy("night", items, () => undefined)).rejects.toThrow();
      return held("night");
    }
    expect(await heldAfter(429, two)).toEqual([]);
    expect(await heldAfter(0, two)).toEqual(two);
    expect(await heldAfter(429, one)).toEqual(two);
  });

  it("buys nothing more where what was held is paid by now", async () => {
    await buy("night", two, () => undefined);
    post.mockResolvedValueOnce({ status: { value: "COMPLETED" } });
    const bought = buy("night", one, () => undefined);
    await expect(bought).rejects.toMatchObject({ code: "paid-meanwhile" });
  });
});
