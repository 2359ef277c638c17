/** Tests the door scanner's verdicts, upload queue and sync against a scripted server. */
import { readFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { t } from "@/kit/language";
import { parseTicketCode, type Code } from "@/ticketing/check-in/ticketCode";
import type { Config, Direction, Ticket } from "@/ticketing/scanner/protocol";
import { describeOutcomes } from "@/ticketing/scanner/results";
import { isOverridable } from "@/ticketing/scanner/rules";
import { signedTypeId } from "@/ticketing/scanner/signature";
import { FakeDoorServer, HOUR, issueTicket, openScanner, START } from "./fakeDoorServer";

let server: FakeDoorServer;
let scanner: Awaited<ReturnType<typeof openScanner>>;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["Date", "performance"], now: START });
  vi.stubGlobal("indexedDB", new IDBFactory());
  server = new FakeDoorServer().install();
  scanner = await openScanner();
  await scanner.pair("code");
  await scanner.synchronize();
});

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

async function scan(text: string, action: Direction = "in") {
  return (await scanner.scanTicket({ action, text })).verdict;
}

function goOffline(): void {
  server.failures = { "*": "offline" };
}

async function reconnect(...tickets: Ticket[]) {
  server.failures = {};
  server.pages = [tickets];
  return scanner.synchronize();
}

async function storedData(): Promise<string> {
  const db = await scanner.database();
  const stores = [...db.objectStoreNames].map((name) => db.getAll(name));
  return JSON.stringify(await Promise.all(stores));
}

function fillStorage() {
  const spies = (["add", "put"] as const).map((method) =>
    vi.spyOn(IDBObjectStore.prototype, method).mockImplementation(() => {
      throw new DOMException("full", "QuotaExceededError");
    }),
  );
  return () => spies.forEach((spy) => spy.mockRestore());
}

describe("short codes", () => {
  // tests/ticketing/door/test_short_codes.py has the same values.
  const shortCode = "57CJ-YFWQ-E9NH";
  const ticket = { id: "ticket_0f8fad5b-d9cb-469f-a165-70867728950e", typeId: "A" };
  const sealed = {
    id: "sealed_827a03f19ed2cba6",
    typeId: "A",
    shortCodeHash: "135369d4adabbeae",
    sealedId: "5e36368189cfdf9363f992d18198ff26",
  };

  it.each(["sealed", "known"])("admits a %s ticket once offline", async (kind) => {
    server.sealedTickets = kind === "sealed" ? [sealed] : [];
    await reconnect(
      ...(kind === "known" ? [{ ...ticket, shortCodeHash: "38432abf6c37c5af" }] : []),
    );
    goOffline();

    const outcome = await scanner.scanTicket({ action: "in", text: " 57cj yfwqe9nh" });
    expect(outcome).toMatchObject({ verdict: "accepted", ticket });
    expect([await scan(shortCode), await scan("57CJ-YFWQ-E9NJ")]).toEqual(["used", "unverified"]);
    await reconnect();
    expect(server.uploads[0]).toMatchObject({ code: shortCode, verdict: "accepted" });
  });

  it("rejects the code of a ticket that was reissued after it was sealed", async () => {
    server.sealedTickets = [sealed];
    await reconnect({ ...ticket, generation: 1, shortCodeHash: "0".repeat(16) });
    goOffline();
    expect(await scan(shortCode)).toBe("replaced");
  });

  it("asks the server about an unknown code, and remembers the ticket", async () => {
    const admitted = { presence: "inside", shortCodeHash: "38432abf6c37c5af" } as const;
    server.verdict = { verdict: "accepted", ticket: { ...ticket, ...admitted } };
    expect(await scan(shortCode)).toBe("accepted");
    goOffline();
    expect(await scan(shortCode)).toBe("used");
  });
});

describe("outside codes", () => {
  // tests/ticketing/outside_tickets/test_api.py has the same values.
  const ticket = { id: "ticket_0f8fad5b-d9cb-469f-a165-70867728950e", typeId: "A" };

  beforeEach(async () => {
    server.sealedTickets = [
      {
        id: "outside_f801db8c927e67dde05ae7040bae79c5",
        typeId: "A",
        shortCodeHash: "e0cfbd3367347e84",
        sealedId: "fb07a6c5bf5d5bc2a91cdea57c74c704",
      },
    ];
    await reconnect();
  });

  it("admits an imported ticket once offline, and stores no other text", async () => {
    goOffline();
    const outcome = await scanner.scanTicket({ action: "in", text: "tk-1001\n" });
    expect(outcome).toMatchObject({ verdict: "accepted", ticket });
    expect([await scan("TK-1001"), await scan("TK-1002")]).toEqual(["used", "unreadable"]);
    await reconnect();
    expect(server.uploads.map(({ code }) => code)).toEqual(["TK-1001", "TK-1001", undefined]);
  });

  it("rejects a ticket that a later import has cancelled", async () => {
    await reconnect({ ...ticket, revoked: "cancelled" });
    goOffline();
    expect(await scan("TK-1001")).toBe("cancelled");
  });

  it("keeps its own verdict if the server cannot read the code", async () => {
    server.verdict = { verdict: "unreadable" };
    expect(await scan("TK-1001")).toBe("accepted");
  });
});

describe("signatures", () => {
  const vectors = JSON.parse(
    readFileSync(new URL("../../../tests/ticketing/tickets/codes.json", import.meta.url), "utf8"),
  );
  const code = parseTicketCode(vectors.code) as Code;
  const config = {
    event: { id: vectors.eventId },
    ticketTypes: [{ id: "other" }, { id: vectors.typeId }],
    keys: [{ kid: vectors.keyId, x: vectors.publicKey }],
  } as Config;

  it.each([true, false])("verifies the server's code (native Ed25519: %s)", async (isNative) => {
    if (!isNative) vi.spyOn(crypto.subtle, "importKey").mockRejectedValue(new Error("unsupported"));
    expect(await signedTypeId(code, config)).toBe(vectors.typeId);
    expect(await signedTypeId({ ...code, generation: 8 }, config)).toBeUndefined();
    expect(await signedTypeId(code, { ...config, keys: [] })).toBeUndefined();
  });
});

describe("offline verdicts", () => {
  it("accepts a ticket sold after the last sync once, even across a reload", async () => {
    goOffline();
    const { text } = issueTicket();
    expect(await scan(text)).toBe("accepted");
    scanner = await openScanner();
    expect(await scan(text)).toBe("used");
  });

  it("reminds the staff of the minimum age with each admission", async () => {
    goOffline();
    const outcome = await scanner.scanTicket({ action: "in", text: issueTicket().text });
    const config = {
      event: { title: "Night", minimumAge: 21 },
      ticketTypes: [] as unknown,
    } as Config;
    expect(describeOutcomes(config, [outcome]).reason).toBe(t("door.checkId", { age: 21 }));
  });

  it("rejects refunded, reissued and used tickets after a sync", async () => {
    const [refunded, reissued, used] = [issueTicket(), issueTicket(), issueTicket()];
    await reconnect(
      { ...refunded.ticket, revoked: "refunded" },
      { ...reissued.ticket, generation: 1 },
      { ...used.ticket, presence: "inside" },
    );
    goOffline();
    expect(await scan(refunded.text)).toBe("refunded");
    expect(await scan(reissued.text)).toBe("replaced");
    expect(await scan(used.text)).toBe("used");
  });

  it("judges each code on its own after a bad one", async () => {
    goOffline();
    expect(await scan("WIFI:P:secret")).toBe("unreadable");
    expect(await scan(issueTicket("A", "other").text)).toBe("unverified");
    expect(await scan(issueTicket().ticket.id)).toBe("unverified");
    expect(await scan(issueTicket("B").text)).toBe("wrong-type");
    expect(await scan(issueTicket().text)).toBe("accepted");
    expect(await storedData()).not.toContain("secret");
  });

  it("allows re-entry after a check-out, and another entry after an undo", async () => {
    goOffline();
    const { text } = issueTicket();
    await scan(text);
    await scan(text, "out");
    const reentry = await scanner.scanTicket({ action: "in", text });
    expect(reentry.verdict).toBe("accepted");
    expect(await scan(text)).toBe("used");
    await scanner.undoScan(reentry.scan);
    expect(await scan(text)).toBe("accepted");
  });

  it("admits a ticket once when it is scanned twice concurrently", async () => {
    goOffline();
    const { text } = issueTicket();
    expect((await Promise.all([scan(text), scan(text)])).sort()).toEqual(["accepted", "used"]);
  });
});

describe("online verdicts", () => {
  it("shows the server's verdict, and does not upload the scan again", async () => {
    server.verdict = { verdict: "other-event", otherEvent: { title: "Saturday" } };
    const outcome = await scanner.scanTicket({ action: "in", text: issueTicket("A", "x").text });
    expect(outcome).toMatchObject(server.verdict);
    await scanner.synchronize();
    expect(server.uploads).toEqual([]);
  });

  it("remembers the server's verdicts if the connection fails before the next sync", async () => {
    const [admitted, refunded] = [issueTicket(), issueTicket()];
    server.verdict = { verdict: "accepted", ticket: { ...admitted.ticket, presence: "inside" } };
    await scan(admitted.text);
    server.verdict = { verdict: "refunded", ticket: { ...refunded.ticket, revoked: "refunded" } };
    await scan(refunded.text);
    goOffline();
    expect([await scan(admitted.text), await scan(refunded.text)]).toEqual(["used", "refunded"]);
  });

  it.each([{ status: 503 }, "timeout" as const])(
    "decides the first scan locally after %o, and uploads it with the same ID",
    async (failure) => {
      server.failures = { scans: failure };
      expect(await scan(issueTicket().text)).toBe("accepted");
      await reconnect();
      expect(server.uploads).toMatchObject([
        { id: server.onlineScans[0]?.id, verdict: "accepted" },
      ]);
    },
  );

  it("does not ask the server about a ticket whose entry is still queued", async () => {
    goOffline();
    const { text } = issueTicket();
    await scan(text);
    server.failures = {};
    expect(await scan(text)).toBe("used");
  });

  it("waits for Retry-After before it asks the server again", async () => {
    server.failures = { scans: { status: 429, retryAfter: 5 } };
    await scan(issueTicket().text);
    await scan(issueTicket().text);
    expect(server.onlineScans).toHaveLength(1);
    vi.advanceTimersByTime(5_000);
    await scan(issueTicket().text);
    expect(server.onlineScans).toHaveLength(2);
  });
});

describe("sync", () => {
  it("uploads 300 offline scans with their times, after a sign-out and a reload", async () => {
    goOffline();
    vi.stubGlobal("localStorage", {});
    for (let index = 0; index < 300; index += 1) {
      if (index === 150) {
        (await import("@/kit/userStorage")).clearUserItems();
        scanner = await openScanner();
      }
      await scan(issueTicket().text);
      vi.advanceTimersByTime(1_000);
    }
    await reconnect();
    expect(server.uploads.map(({ sequence, deviceTime }) => [sequence, deviceTime])).toEqual(
      Array.from({ length: 300 }, (_, index) => [index + 1, START + index * 1_000]),
    );
  }, 60_000);

  it("syncs revocations and other scans if the server rejects one scan", async () => {
    goOffline();
    const refunded = issueTicket();
    await scan(issueTicket().text);
    await scan(issueTicket().text);
    server.invalidSequences = [1];
    await reconnect({ ...refunded.ticket, revoked: "refunded" });
    await reconnect();
    expect(server.uploads).toHaveLength(2);
    goOffline();
    expect(await scan(refunded.text)).toBe("refunded");
  });

  it("downloads revocations and retains its own entries if the upload fails", async () => {
    goOffline();
    const [admitted, refunded] = [issueTicket(), issueTicket()];
    await scan(admitted.text);
    server.failures = { "scan-batches": { status: 500 }, scans: "offline" };
    server.pages = [[admitted.ticket], [{ ...refunded.ticket, revoked: "refunded" }]];
    expect(await scanner.synchronize()).toBe("upload-error");
    expect([await scan(admitted.text), await scan(refunded.text)]).toEqual(["used", "refunded"]);
  });

  it("follows the server once its own scan is synced, such as after an undo elsewhere", async () => {
    goOffline();
    const { ticket, text } = issueTicket();
    await scan(text);
    await reconnect(ticket);
    goOffline();
    expect(await scan(text)).toBe("accepted");
  });

  it("replaces its tickets and uploads all scans again after a restore", async () => {
    const [admitted, refunded] = [issueTicket(), issueTicket()];
    server.verdict = { verdict: "accepted", ticket: { ...admitted.ticket, presence: "inside" } };
    await scan(admitted.text);
    await reconnect({ ...refunded.ticket, revoked: "refunded" });
    server.isReset = true;
    await reconnect();
    goOffline();
    expect([await scan(admitted.text), await scan(refunded.text)]).toEqual(["used", "accepted"]);
    await reconnect();
    expect(server.uploads[0]).toMatchObject({ id: server.onlineScans[0]?.id, isOnline: true });
  });

  it("uploads its scans after the first page of a reset", async () => {
    await scan(issueTicket().text);
    server.isReset = true;
    server.pages = [[], "offline"];
    await scanner.synchronize();
    expect(server.uploads).toHaveLength(1);
  });

  it("retains its revocations if a full sync is interrupted", async () => {
    const { ticket, text } = issueTicket();
    await reconnect({ ...ticket, revoked: "refunded" });
    server.isReset = true;
    server.pages = [[], "offline"];
    expect(await scanner.synchronize()).toBe("offline");
    goOffline();
    expect(await scan(text)).toBe("refunded");
  });
});

describe("a full storage", () => {
  it("gives no verdict, contacts no server, and lets the scan be repeated", async () => {
    const { text } = issueTicket();
    const freeStorage = fillStorage();
    await expect(scan(text)).rejects.toBeInstanceOf(scanner.StorageError);
    expect(server.onlineScans).toEqual([]);
    freeStorage();
    goOffline();
    expect(await scan(text)).toBe("accepted");
  });

  it("still uploads all earlier scans", async () => {
    for (let index = 0; index < 101; index += 1) await scanner.countWalkIns(1);
    fillStorage();
    expect(await reconnect()).toBe("storage-error");
    expect(server.uploads).toHaveLength(101);
  });
});

describe("the clock", () => {
  async function correctedScanTime(): Promise<number> {
    const { input } = await scanner.countWalkIns(1);
    return input.deviceTime + input.clockOffset;
  }

  it("uses the server's time if the device is hours wrong", async () => {
    vi.setSystemTime(START + 5 * HOUR);
    server.config.rules.validUntil = START + HOUR;
    await reconnect();
    goOffline();
    const { scan } = await scanner.scanTicket({ action: "in", text: issueTicket().text });
    expect(scan.input).toMatchObject({ verdict: "accepted", clockOffset: -5 * HOUR });
  });

  it("ignores a change of the device's clock", async () => {
    await correctedScanTime();
    vi.setSystemTime(START + 30 * HOUR);
    expect([await correctedScanTime(), await correctedScanTime()]).toEqual([START, START]);
  });

  it("counts the time that a phone sleeps", async () => {
    await correctedScanTime();
    scanner.forgetReading();
    vi.setSystemTime(START + HOUR);
    expect(await correctedScanTime()).toBe(START + HOUR);
  });

  it.each([-6, 6])("drops an offset of %i hours that is corrected while hidden", async (hours) => {
    vi.setSystemTime(START - hours * HOUR);
    await reconnect();
    scanner.forgetReading();
    vi.setSystemTime(START + HOUR);
    expect([await correctedScanTime(), await correctedScanTime()]).toEqual([
      START + HOUR,
      START + HOUR,
    ]);
  });

  it("retains a large offset while a phone sleeps", async () => {
    vi.setSystemTime(START - 6 * HOUR);
    await reconnect();
    vi.setSystemTime(START - 5 * HOUR);
    expect(await correctedScanTime()).toBe(START + HOUR);
  });

  it("does not go backwards across a reload", async () => {
    vi.setSystemTime(START - 5 * HOUR);
    scanner = await openScanner();
    expect(await correctedScanTime()).toBe(START);
  });
});

describe("a lead", () => {
  it("finds a guest by name offline, and checks in part of the party", async () => {
    const party = [1, 2, 3].map(() => ({
      ...issueTicket().ticket,
      name: "Zoë Müller",
      group: "g",
    }));
    await reconnect(...party, { ...issueTicket().ticket, name: "Zoe Smith" });
    goOffline();
    await scanner.scanTicket({ action: "in", ticket: party[0] });
    const orders = await (await scanner.createNameSearch())("muller zoe");
    expect(orders.map((order) => order.map(({ presence }) => presence).sort())).toEqual([
      ["inside", undefined, undefined],
    ]);
  });

  it("overrides a code whose ticket type it does not know yet", async () => {
    goOffline();
    const { text } = issueTicket("new");
    expect(isOverridable(await scan(text))).toBe(true);
    await scanner.scanTicket({ action: "in", text, overrideReason: "New type" });
    await reconnect();
    expect(server.uploads).toMatchObject([{ verdict: "unverified" }, { verdict: "accepted" }]);
  });

  it("overrides a rejection with a new scan that has the reason", async () => {
    goOffline();
    const { text } = issueTicket("B");
    await scan(text);
    await scanner.scanTicket({ action: "in", text, overrideReason: "Gate closed \uD83D" });
    expect(await scan(text)).toBe("used");
    await reconnect();
    expect(server.uploads.slice(0, 2)).toMatchObject([
      { verdict: "wrong-type" },
      { verdict: "accepted", overrideReason: "Gate closed \uFFFD" },
    ]);
  });
});

describe("the end of a pairing", () => {
  beforeEach(async () => {
    const { ticket, text } = issueTicket();
    await reconnect({ ...ticket, name: "Ada Lovelace" });
    goOffline();
    await scan(text);
    expect(await storedData()).toContain("Lovelace");
  });

  it("wipes names offline after the event, and scans only after their upload", async () => {
    vi.advanceTimersByTime(18 * HOUR);
    await scanner.wipeExpiredData();
    expect(await storedData()).not.toContain("Lovelace");
    await expect(scan(issueTicket().text)).rejects.toBeInstanceOf(scanner.NotReadyError);
    server.failures = { sync: { status: 401, code: "device-expired" } };
    await scanner.synchronize();
    expect(server.uploads).toHaveLength(1);
    await scanner.wipeExpiredData();
    expect(await storedData()).not.toContain("ticket_");
  });

  it("retains acknowledged scans if only its own clock says that it has expired", async () => {
    await reconnect();
    vi.advanceTimersByTime(18 * HOUR);
    await scanner.wipeExpiredData();
    expect(await (await scanner.database()).count("scans")).toBe(1);
  });

  it("stops, wipes names and uploads only its earlier scans when it is revoked", async () => {
    server.failures = { scans: { status: 401, code: "device-revoked" } };
    await expect(scan(issueTicket().text)).rejects.toBeInstanceOf(scanner.NotReadyError);
    await reconnect({ ...issueTicket().ticket, name: "Ada Lovelace" });
    expect(await storedData()).not.toContain("Lovelace");
    expect(server.uploads).toHaveLength(1);
  });

  it("uploads acknowledged scans again after pairing with the same event", async () => {
    await reconnect();
    server.token = "new";
    await scanner.pair("code");
    await scanner.synchronize();
    expect(server.uploads.map(({ token }) => token)).toEqual(["token", "new"]);
  });

  it("uploads an earlier event's scans with that event's token", async () => {
    server.failures = {};
    server.token = "new";
    server.config.event.id = "next";
    await scanner.pair("code");
    expect(await storedData()).not.toContain("Lovelace");
    await scanner.synchronize();
    expect(server.uploads.map(({ token }) => token)).toEqual(["token"]);
  });
});

it.each([
  ["https://tickets.example/door#abc_DEF-123", "abc_DEF-123"],
  [" https://tickets.example/it/door#abc_DEF-123\n", "abc_DEF-123"],
  ["abc_DEF-123", "abc_DEF-123"],
  ["https://tickets.example/verify/abc_DEF-123", undefined],
])("reads the pairing code in %j", (text, code) => {
  expect(scanner.parsePairingCode(text)).toBe(code);
});
