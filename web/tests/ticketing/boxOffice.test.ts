/** Tests the box office's queue and offline decisions against a scripted server. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { BoxOfficeState, EntryInput } from "@/ticketing/box-office/api";
import { closedReason, currentOffers, offerAfterCutOff } from "@/ticketing/box-office/offers";
import { FakeDoorServer, HOUR, openScanner, START } from "./fakeDoorServer";

const BALANCE = { orderId: "order", amount: 20_000, tableLabel: "VIP" };

let door: FakeDoorServer;
let state: BoxOfficeState;
let payments: EntryInput[];
let uploads: (EntryInput & { token: string })[];
/** Replaces the response of a box office route. It may also wait, and return nothing. */
let script: Record<string, (() => Promise<Response | undefined>) | undefined>;
let tab: Awaited<ReturnType<typeof openTab>>;

async function openTab() {
  const { pair, synchronize, readDevice } = await openScanner();
  return {
    pair,
    synchronize,
    readDevice,
    ...(await import("@/ticketing/box-office/recording")),
    ...(await import("@/ticketing/box-office/store")),
    ...(await import("@/ticketing/box-office/sync")),
  };
}

function installServer(): void {
  door = new FakeDoorServer().install();
  door.config.device.canSell = true;
  const doorFetch = fetch;
  vi.stubGlobal("fetch", async (request: Request) => {
    const route = request.url.split("/box-office/")[1];
    if (!route) return doorFetch(request);
    const body = await request.json();
    const current = structuredClone(state);
    if (route === "entries") payments.push(body);
    const response = await (script[route] ?? script["*"])?.();
    if (response) return response;
    if (route !== "entry-batches") return Response.json(current);
    const entries: EntryInput[] = body.entries;
    const token = request.headers.get("Authorization")?.replace("Bearer ", "") ?? "";
    uploads.push(...entries.map((entry) => ({ ...entry, token })));
    const results = entries.map(({ id }) => ({ id, status: "stored" }));
    return Response.json({ results, state: current });
  });
}

function newState(allotment: number): BoxOfficeState {
  const prices = [{ amount: 1_000, until: START + HOUR }, { amount: 1_500 }];
  return {
    currency: "EUR",
    currencyDigits: 2,
    offers: [{ typeId: "A", name: "A", prices, left: 50, allotment }],
    pendingVoids: [],
    serverTime: START,
  };
}

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["Date", "performance"], now: START });
  vi.stubGlobal("indexedDB", new IDBFactory());
  vi.stubGlobal("navigator", { onLine: true });
  state = newState(3);
  payments = [];
  uploads = [];
  script = {};
  installServer();
  tab = await openTab();
  await pair();
  await tab.openShift("Ada", 10_000);
  await tab.synchronizeTills();
  uploads = [];
});

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

async function pair(): Promise<void> {
  await tab.pair("code");
  await tab.synchronize();
  await tab.synchronizeTills();
}

function sell(quantity: number) {
  return tab.sell([{ typeId: "A", quantity, unitPrice: 1_000 }], "cash");
}

const noResponse = () => Promise.reject(new TypeError("fetch failed"));
const respond = (status: number, code?: string) => async () => Response.json({ code }, { status });

async function reconnect(): Promise<string[]> {
  script = {};
  await tab.synchronizeTills();
  return uploads.map(({ kind }) => kind);
}

/** Holds the next request of a route. Resolves to the function that lets it continue. */
function hold(route: string): Promise<() => void> {
  return new Promise((onRequest) => {
    script[route] = () => {
      script[route] = undefined;
      return new Promise((resume) => onRequest(() => resume(undefined)));
    };
  });
}

describe("a sale", () => {
  it("is not uploaded after the server has accepted it", async () => {
    await sell(10);
    expect(payments).toHaveLength(1);
    expect(await reconnect()).toEqual([]);
  });

  it("is not recorded after the server has rejected it, even within the allotment", async () => {
    script.entries = respond(409, "price-changed");
    await expect(sell(1)).rejects.toMatchObject({ code: "price-changed" });
    expect(await reconnect()).toEqual([]);
  });

  it.each([
    ["no response", noResponse],
    ["a server error", respond(503)],
    ["the previous release's 404", respond(404)],
  ])("is uploaded with the same ID after %s", async (_, failure) => {
    script.entries = failure;
    await sell(2);
    await reconnect();
    expect(uploads).toMatchObject([{ id: payments[0]?.id, kind: "sale" }]);
  });

  it("beyond the allotment is abandoned if no response arrives", async () => {
    script.entries = noResponse;
    await expect(sell(4)).rejects.toMatchObject({ code: "no-allotment" });
    await reconnect();
    expect(uploads).toMatchObject([{ kind: "abandon", targetId: payments[0]?.id }]);
  });

  it.each([
    [3, "sale"],
    [4, "abandon"],
  ])("of %i tickets becomes an entry '%s' if the page closes first", async (quantity, kind) => {
    const request = hold("entries");
    void sell(quantity);
    await request;
    tab = await openTab();
    expect(await reconnect()).toEqual([kind]);
  });

  it("does not reach the server if it cannot be stored", async () => {
    vi.spyOn(IDBObjectStore.prototype, "add").mockImplementation(() => {
      throw new DOMException("full", "QuotaExceededError");
    });
    await expect(sell(1)).rejects.toThrow("the write failed");
    expect(payments).toEqual([]);
  });

  it("is not abandoned by an upload that starts while it waits for the server", async () => {
    const request = hold("entries");
    const sale = sell(10);
    const resume = await request;
    const sync = tab.synchronizeTills();
    await tab.readQueue("event");
    resume();
    await Promise.all([sale, sync]);
    expect(uploads).toEqual([]);
  });
});

describe("offline", () => {
  beforeEach(() => {
    script["*"] = noResponse;
  });

  it("sells only the allotment, also after a reload", async () => {
    await sell(2);
    tab = await openTab();
    await expect(sell(2)).rejects.toMatchObject({ code: "no-allotment" });
    await sell(1);
    expect(await reconnect()).toEqual(["sale", "sale"]);
  });

  it("does not ask the server for tickets before its queued sales are uploaded", async () => {
    await sell(3);
    script = {};
    await expect(sell(1)).rejects.toMatchObject({ code: "no-allotment" });
    expect(payments).toHaveLength(1);
  });

  it("uploads two sales before the count, and accepts none after it", async () => {
    await sell(1);
    await sell(1);
    await tab.closeShift(12_000);
    await expect(sell(1)).rejects.toMatchObject({ code: "shift-closed" });
    expect(await reconnect()).toEqual(["sale", "sale", "close"]);
  });

  it("takes a balance once, until the synced tickets can show the payment", async () => {
    await tab.takeBalance(BALANCE, "cash");
    await expect(tab.takeBalance(BALANCE, "card")).rejects.toMatchObject({ code: "already-paid" });
    await reconnect();
    await expect(tab.takeBalance(BALANCE, "card")).rejects.toMatchObject({ code: "already-paid" });

    // The balance is due again if its payment was voided.
    door.config.serverTime += 60_000;
    await tab.synchronize();
    await expect(tab.takeBalance(BALANCE, "card")).resolves.toMatchObject({ stage: "sent" });
  });

  it("lists the balance of an ended booking as an amount to pay back", async () => {
    const euros = (amount: number) => ({ amount, currency: "EUR" });
    const booking = { zoneName: "VIP", partySize: 2, balanceDue: euros(0) };
    const ended = { typeId: "A", revoked: "refunded" } as const;
    door.pages = [
      [
        { ...ended, id: "1", table: { ...booking, orderId: "order", balanceToReturn: euros(200) } },
        { ...ended, id: "2", table: { ...booking, orderId: "settled" } },
      ],
    ];
    await tab.synchronize();
    const { listBalances } = await import("@/ticketing/box-office/tables");

    const device = await tab.readDevice();
    const balances = device && (await listBalances(device, state));

    expect(balances).toEqual([{ ...BALANCE, amount: -20_000 }]);
  });

  it("uploads an expired device's entries before it deletes them", async () => {
    await sell(1);
    door.failures.sync = { status: 401, code: "device-expired" };
    await tab.synchronize();
    await tab.synchronizeTills();
    await expect(sell(1)).rejects.toMatchObject({ code: "not-ready" });
    expect(await reconnect()).toEqual(["sale"]);
    expect(await (await tab.database()).count("entries")).toBe(0);
    expect(await tab.readTill("event")).toBeUndefined();
  });

  it("uploads an earlier event's sale with that event's token", async () => {
    await sell(1);
    door.token = "next";
    door.config.event.id = "next event";
    await pair();
    await reconnect();
    expect(uploads).toMatchObject([{ kind: "sale", token: "token" }]);
  });
});

describe("the sync", () => {
  it("uploads all entries again after a restore, once", async () => {
    await sell(1);
    door.isReset = true;
    await tab.synchronize();
    await reconnect();
    await reconnect();
    expect(uploads).toMatchObject([{ kind: "open" }, { kind: "sale", isOnline: true }]);
  });

  it("does not replace the allotment after a sale with an older one", async () => {
    const request = hold("sync");
    const sync = tab.synchronizeTills();
    const resume = await request;
    state = newState(0);
    await sell(3);
    resume();
    await sync;
    script["*"] = noResponse;
    await expect(sell(1)).rejects.toMatchObject({ code: "no-allotment" });
  });

  it("opens no shift that the server would not store, also after a new pairing", async () => {
    for (let shifts = 1; shifts < 25; shifts++) {
      await tab.closeShift(0);
      await tab.openShift("Ada", 0);
    }
    await tab.closeShift(0);
    await pair();

    await expect(tab.openShift("Ada", 0)).rejects.toMatchObject({ code: "shift-limit" });
  });

  it("ends a shift that the organizer has counted", async () => {
    const id = (await tab.readTill("event"))?.shift?.id ?? "";
    await expect(tab.openShift("Bea", 0)).rejects.toMatchObject({ code: "already-open" });
    state.shift = { id, voids: [], result: { counted: 0, expected: 0, difference: 0, card: 0 } };
    await reconnect();
    await expect(sell(1)).rejects.toMatchObject({ code: "shift-closed" });
    await tab.openShift("Bea", 0);
  });

  it("goes on selling when the previous release sends a config without the right", async () => {
    door.config.device.canSell = undefined;
    await tab.synchronize();
    await reconnect();
    await expect(sell(1)).resolves.toMatchObject({ stage: "sent" });
  });

  it("stops selling when the phone is paired again as a scanner", async () => {
    door.config.device = { ...door.config.device, id: "scanner", canSell: false };
    await pair();
    await expect(sell(1)).rejects.toMatchObject({ code: "not-ready" });
  });
});

describe("offers", () => {
  it("change their price at its end, without the server", () => {
    const prices = [HOUR - 1, HOUR].map((ms) => currentOffers(state, [], START + ms)[0]?.price);
    expect(prices).toEqual([1_000, 1_500]);
  });

  it("follow the door's times instead of an outdated state", () => {
    const rules = { ...door.config.rules, validFrom: START, validUntil: START + HOUR };
    const outdated: BoxOfficeState = { ...state, closedReason: "too-early" };
    const reasons = [-1, 0, HOUR].map((ms) => closedReason(outdated, rules, START + ms));
    expect(reasons).toEqual(["too-early", undefined, "too-late"]);
  });

  it("after a cut-off are of the guest's type, or else the cheapest that is left", () => {
    const offers = [
      { typeId: "vip", price: 3_000, left: 1 },
      { typeId: "early", price: 500, left: 0 },
      { typeId: "standard", price: 1_000, left: 1 },
    ].map((offer) => ({ ...offer, name: "", allotment: 0 }));
    const offered = ["vip", "list", "early"].map(
      (typeId) => offerAfterCutOff(offers, typeId)?.typeId,
    );
    expect(offered).toEqual(["vip", "standard", "early"]);
  });

  it("sells a late guest's own place once, even offline and without an allotment", async () => {
    state = newState(0);
    await tab.synchronizeTills();
    vi.stubGlobal("navigator", { onLine: false });
    const lines = [{ typeId: "A", quantity: 1, unitPrice: 1_000 }];
    const sellToGuest = () => tab.sell(lines, "cash", undefined, { ticketId: "late", typeId: "A" });

    await sellToGuest();
    await expect(sellToGuest()).rejects.toThrow("no-allotment");

    vi.stubGlobal("navigator", { onLine: true });
    await reconnect();
    expect(uploads.map(({ replacesTicketId }) => replacesTicketId)).toEqual(["late"]);
  });
});
