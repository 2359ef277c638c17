/** Tests the add-ons in a checkout, and their redemption against a scripted server. */
import { createHash } from "node:crypto";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  pricesWithAddOns,
  withinLimits,
  withUnits,
  type AddOn,
} from "@/ticketing/add-ons/selection";
import type { Ticket } from "@/ticketing/scanner/protocol";
import { FakeDoorServer, issueTicket, openScanner, START } from "./fakeDoorServer";

describe("checkout", () => {
  const euros = (amount: number) => ({ amount, currency: "EUR" });
  const drink: AddOn = {
    id: "drink",
    name: "Drink",
    price: euros(6.1),
    vatRate: 22,
    maxPerTicket: 2,
  };
  const plain = [1, 2].map(() => ({ ticketTypeId: "A", attendeeName: "" }));
  const quantities = (items: ReturnType<typeof withUnits>) =>
    items.map(({ addOns }) => addOns?.[0]?.quantity);

  it("spreads units over the tickets, and sends no field without any", () => {
    const items = withUnits(plain, "drink", 3);
    expect(quantities(items)).toEqual([2, 1]);
    expect(withUnits(items, "drink", 0)).toStrictEqual(plain);
  });

  it("removes unavailable units, but not those of the buyer's own hold", () => {
    const items = withUnits(plain, "drink", 3);
    const scarce = [{ ...drink, available: 1 }];
    expect(quantities(withinLimits(items, scarce, []))).toEqual([1, undefined]);
    expect(quantities(withinLimits(items, [{ ...drink, maxPerTicket: 1 }], []))).toEqual([1, 1]);
    expect(withinLimits(items, [], [])).toStrictEqual(plain);
    expect(withinLimits(items, scarce, items)).toBe(items);
  });

  it("adds the price and rounds the VAT once per rate", () => {
    const taxes = [{ rate: 22, net: euros(12.3), vat: euros(2.7) }];
    const zero = euros(0);
    const prices = {
      total: euros(15),
      net: euros(12.3),
      taxes,
      lines: [],
      bookingFee: zero,
      discount: zero,
    };
    expect(pricesWithAddOns(prices, withUnits(plain, "drink", 3), [drink])).toMatchObject({
      total: euros(33.3),
      net: euros(27.3),
      taxes: [{ rate: 22, vat: euros(6) }],
    });
  });
});

describe("redemption", () => {
  const { ticket, text } = issueTicket("B");
  const drinks = (...ids: string[]) => [
    { id: "drink", quantity: 2, redemptions: ids.map((id) => ({ id, at: START })) },
  ];
  let server: FakeDoorServer;
  let scanner: Awaited<ReturnType<typeof openScanner>>;
  let bar: typeof import("@/ticketing/scanner/redeeming");

  async function sync(...tickets: Ticket[]): Promise<void> {
    server.failures = {};
    server.pages = [tickets];
    await scanner.synchronize();
    server.failures = { "*": "offline" };
  }

  const redeem = (addOnId = "drink") => bar.redeem({ action: "in", text }, addOnId);

  beforeEach(async () => {
    vi.useFakeTimers({ toFake: ["Date", "performance"], now: START });
    vi.stubGlobal("indexedDB", new IDBFactory());
    server = new FakeDoorServer().install();
    server.config.rules.validUntil = START - 1;
    scanner = await openScanner();
    bar = await import("@/ticketing/scanner/redeeming");
    await scanner.pair("code");
  });

  afterEach(() => void vi.useRealTimers());

  it("redeems each unit of a sealed ticket once offline, at any gate after the last entry", async () => {
    const hash = createHash("sha256").update(ticket.id).digest("hex");
    server.sealedTickets = [{ id: `sealed_${hash.slice(0, 16)}`, typeId: "B", addOns: drinks() }];
    await sync();

    const outcomes = [await redeem(), await redeem(), await redeem(), await redeem("coat")];
    const verdicts = ["accepted", "accepted", "redeemed", "not-bought"];
    expect(outcomes.map(({ verdict }) => verdict)).toEqual(verdicts);

    await sync();
    expect(server.redemptions.map(({ isUndone }) => isUndone)).toEqual([false, false, true, true]);
    expect(server.uploads).toEqual([]);
  });

  it("merges its redemptions with those of other devices, and undoes one by its ID", async () => {
    await sync({ ...ticket, addOns: drinks("other") });
    const { scan } = await redeem();
    await sync({ ...ticket, addOns: drinks("other", scan.input.id) });
    expect((await redeem()).verdict).toBe("redeemed");

    await bar.undoRedemption(scan);
    expect((await redeem()).verdict).toBe("accepted");
    await sync();
    expect(server.redemptions[2]).toMatchObject({ id: scan.input.id, isUndone: true });
  });

  it("prefers the server's verdict, and remembers it offline", async () => {
    await sync({ ...ticket, addOns: drinks() });
    server.failures = {};
    server.redemption = { verdict: "redeemed", ticket: { ...ticket, addOns: drinks("a", "b") } };
    expect((await redeem()).verdict).toBe("redeemed");
    server.failures = { "*": "offline" };
    expect((await redeem()).verdict).toBe("redeemed");
  });

  it("rejects a refunded ticket offline", async () => {
    await sync({ ...ticket, revoked: "refunded", addOns: drinks() });
    expect((await redeem()).verdict).toBe("refunded");
  });
});
