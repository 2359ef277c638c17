/** A scripted stand-in for the door routes, and an in-memory IndexedDB. */
import "fake-indexeddb/auto";
import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { vi } from "vitest";
import type { Config, OnlineVerdict, ScanInput, Ticket } from "@/ticketing/scanner/protocol";

export const START = Date.UTC(2030, 5, 1, 21);
export const HOUR = 3_600_000;

const ALPHABET = "0123456789ABCDEFGHIJKLNOPRSTUVWX";
const { publicKey, privateKey } = generateKeyPairSync("ed25519");

/** Returns a new ticket and its signed code. */
export function issueTicket(typeId = "A", eventId = "event"): { ticket: Ticket; text: string } {
  const uuid = randomUUID();
  const id = `ticket_${uuid}`;
  const message = ["eventonight-ticket", 2, 1, id, eventId, typeId, 0].join("\n");
  const signature = sign(null, Buffer.from(message), privateKey).toString("hex");
  const payload = Buffer.from(`0001${uuid.replaceAll("-", "")}00${signature}`, "hex");
  const bits = [...payload].map((byte) => byte.toString(2).padStart(8, "0")).join("");
  const code = `${bits}0`.replace(/.{5}/g, (symbol) => ALPHABET.charAt(parseInt(symbol, 2)));
  return { ticket: { id, typeId }, text: `https://tickets.example/verify/2${code}` };
}

type Failure = "offline" | "timeout" | { status: number; code?: string; retryAfter?: number };

export class FakeDoorServer {
  config: Config = {
    device: { id: "d", name: "Phone", kind: "lead", gateId: "north", expiresAt: START + 18 * HOUR },
    event: { id: "event", title: "Friday Night" },
    rules: {
      gates: [{ id: "north", name: "North", typeIds: ["A"] }],
      reentry: "after-check-out",
      isStrict: false,
      isCancelled: false,
      revokedTypes: {},
    },
    ticketTypes: ["A", "B"].map((id) => ({ id, name: id })),
    keys: [{ kid: "1", x: publicKey.export({ format: "jwk" }).x ?? "" }],
    serverTime: START,
  };
  token = "token";
  /** The pages of the next sync. Later syncs are empty. */
  pages: (Ticket[] | Failure)[] = [];
  sealedTickets: Ticket[] = [];
  isReset = false;
  verdict: OnlineVerdict = { verdict: "accepted" };
  /** Failures by route. The key `*` applies to all routes. */
  failures: Record<string, Failure> = {};
  invalidSequences: number[] = [];
  redemption: { verdict: string; ticket?: Ticket } = { verdict: "accepted" };
  redemptions: ScanInput[] = [];
  onlineScans: ScanInput[] = [];
  uploads: (ScanInput & { token: string })[] = [];

  install(): this {
    vi.stubGlobal("location", { origin: "https://tickets.example" });
    vi.stubGlobal("fetch", (request: Request) => this.respond(request));
    return this;
  }

  private async respond(request: Request): Promise<Response> {
    const route = request.url.split("/").at(-1) ?? "";
    const body = await request.json();
    if (route === "scans") this.onlineScans.push(body);
    const failure = this.failures[route] ?? this.failures["*"];
    if (failure) return fail(failure, request);
    if (route === "pairing") return Response.json({ token: this.token, config: this.config });
    if (route === "scans") return Response.json(this.verdict);
    if (route === "redemptions") return Response.json(this.redemption);
    if (route === "redemption-batches") {
      const redemptions: ScanInput[] = body.redemptions;
      this.redemptions.push(...redemptions);
      return Response.json({ results: redemptions.map(({ id }) => ({ id, status: "stored" })) });
    }
    if (route === "sync") return this.sync(request);
    const token = request.headers.get("Authorization")?.replace("Bearer ", "") ?? "";
    const scans: ScanInput[] = body.scans;
    if (scans.length > 100) return fail({ status: 400 }, request);
    this.uploads.push(...scans.map((scan) => ({ ...scan, token })));
    const results = scans.map(({ id, sequence }) => ({
      id,
      status: this.invalidSequences.includes(sequence) ? "invalid" : "stored",
    }));
    return Response.json({ results });
  }

  private async sync(request: Request): Promise<Response> {
    const tickets = this.pages.shift() ?? [];
    if (!Array.isArray(tickets)) return fail(tickets, request);
    const { config, isReset } = this;
    this.isReset = false;
    const { sealedTickets } = this;
    const hasMore = this.pages.length > 0;
    return Response.json({ cursor: "c", hasMore, isReset, config, tickets, sealedTickets });
  }
}

/** Node links abort signals weakly, so garbage collection would drop a call that only they resume. */
const stalledRequests = new Set<Request>();

async function fail(failure: Failure, request: Request): Promise<Response> {
  if (failure === "timeout") {
    stalledRequests.add(request);
    await new Promise((resolve) => (request.signal.onabort = resolve));
  }
  if (typeof failure === "string") throw new TypeError("fetch failed");
  const headers = { "Retry-After": String(failure.retryAfter ?? 0) };
  return Response.json({ code: failure.code }, { status: failure.status, headers });
}

/** Loads the scanner's modules again, as a reload or a second tab does. */
export async function openScanner() {
  vi.resetModules();
  return {
    ...(await import("@/ticketing/scanner/clock")),
    ...(await import("@/ticketing/scanner/device")),
    ...(await import("@/ticketing/scanner/scanning")),
    ...(await import("@/ticketing/scanner/store")),
    ...(await import("@/ticketing/scanner/sync")),
    ...(await import("@/ticketing/scanner/tickets")),
  };
}
