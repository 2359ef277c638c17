/**
 * Judges and records scans.
 *
 * A scan is first stored with the device's own verdict, and then sent to the server. If the server
 * responds in time, its verdict replaces the stored one. Otherwise the scan is already in the
 * upload queue, with the ID that the server may have seen.
 */
import { parseShortCode, parseTicketCode } from "@/ticketing/check-in/ticketCode";
import { requestVerdict, wellFormed } from "@/ticketing/scanner/api";
import { readClock } from "@/ticketing/scanner/clock";
import { statusOf, stopIfRejected } from "@/ticketing/scanner/device";
import { findByOutsideCode, sendableOutsideCode } from "@/ticketing/scanner/outsideCode";
import type {
  Config,
  Direction,
  OnlineVerdict,
  ScanInput,
  Ticket,
  Verdict,
  Whereabouts,
} from "@/ticketing/scanner/protocol";
import { verdict } from "@/ticketing/scanner/rules";
import { findByShortCode, sealedAddOns } from "@/ticketing/scanner/shortCode";
import { signedTypeId } from "@/ticketing/scanner/signature";
import {
  database,
  readDevice,
  tokenOf,
  updateDevice,
  withLock,
  write,
  type Device,
  type StoredScan,
  type Transaction,
} from "@/ticketing/scanner/store";
import { storedOrder, withOwnScans } from "@/ticketing/scanner/tickets";

export interface ScanRequest {
  action: Direction;
  /** The scanned text, or a typed short code. */
  text?: string;
  /** A ticket from a name search, or another ticket in the order of the code in `text`. */
  ticket?: Ticket;
  overrideReason?: string;
  overrideBy?: string;
}

export interface Outcome extends OnlineVerdict {
  request: ScanRequest;
  scan: StoredScan;
}

/** The device is not paired, has no data yet, or is revoked or expired. Nothing was recorded. */
export class NotReadyError extends Error {}

/**
 * Judges a scan, and resolves when the scan and its verdict are on disk.
 * @throws {StorageError} if the scan cannot be stored. The server has not seen it either.
 * @throws {NotReadyError}
 */
export function scanTicket(request: ScanRequest): Promise<Outcome> {
  return withReadyDevice(async (device) => {
    const code = parseTicketCode(request.text ?? "");
    const shortCode = parseShortCode(request.text ?? "");
    const outsideCode = await sendableOutsideCode(device.config, request.text ?? "");
    const { verdict, ticket } = await judgeLocally(device, request);
    const ticketId = ticket?.id ?? code?.ticketId;
    // The server also knows the short codes of tickets that were bought after the last sync.
    const mustQueue = ticketId ? await hasQueuedScans(ticketId) : !shortCode;
    const input = {
      action: request.action,
      // An unreadable text is not stored, because any QR code can pass the camera.
      code: outsideCode ?? shortCode ?? code?.text ?? code?.ticketId.slice(0, 100),
      ticketId: request.ticket?.id,
      overrideReason: wellFormed(request.overrideReason),
      overrideBy: wellFormed(request.overrideBy),
      verdict,
    };
    const scan = await write((transaction) =>
      append(transaction, input, ticketId, (at) =>
        verdict === "accepted" ? changeOf(device, request.action, ticket, at) : undefined,
      ),
    );
    const orderSize = ticket && (await storedOrder(ticket)).length;
    const local = { request, scan, verdict, ticket, orderSize };
    return mustQueue ? local : askServer(device, local);
  });
}

/** Records the reversal of an accepted scan. */
export function undoScan({ input, ticketId, change }: StoredScan): Promise<StoredScan> {
  const reverse = (at: number) =>
    change && { at: Math.max(at, change.at), before: change.after, after: change.before };
  return withReadyDevice(() =>
    write((transaction) =>
      append(transaction, { action: "undo", undoes: input.id }, ticketId, reverse),
    ),
  );
}

/** Records walk-ins who arrive, or who leave if `count` is negative. */
export function countWalkIns(count: number): Promise<StoredScan> {
  return withReadyDevice(() =>
    write(async (transaction) => {
      await updateDevice(transaction, ({ walkIns }) => ({ walkIns: walkIns + count }));
      return append(transaction, { action: "walk-in", count });
    }),
  );
}

/** Returns the verdict from the device's own data, and the ticket before the scan. */
export async function judgeLocally(
  { config, clock }: Device,
  request: ScanRequest,
): Promise<{ verdict: Verdict; ticket?: Ticket }> {
  const known = request.ticket ?? (await identify(config, request.text ?? ""));
  if (known === "unreadable") return { verdict: known };
  // An override follows a verdict, and the server can verify what the device cannot.
  if (!known) return { verdict: request.overrideReason ? "accepted" : "unverified" };
  const stored = await (await database()).get("tickets", known.id);
  const ticket = await withOwnScans(
    stored ??
      request.ticket ?? {
        id: known.id,
        typeId: known.typeId,
        addOns: await sealedAddOns(known.id),
      },
  );
  if (request.overrideReason) return { verdict: "accepted", ticket };
  const scan = {
    action: request.action,
    gateId: config.device.gateId,
    at: readClock(clock).time,
    generation: (request.ticket ? ticket : known).generation ?? 0,
  };
  return { verdict: verdict(config.rules, scan, ticket), ticket };
}

/** Returns the ticket and the generation that a text proves, or `undefined` if it proves none. */
async function identify(config: Config, text: string): Promise<Ticket | "unreadable" | undefined> {
  const outside = await findByOutsideCode(config, text);
  if (outside) return outside;
  const shortCode = parseShortCode(text);
  if (shortCode) return findByShortCode(shortCode);
  const code = parseTicketCode(text);
  if (!code) return "unreadable";
  const typeId = await signedTypeId(code, config);
  return typeId ? { id: code.ticketId, typeId, generation: code.generation } : undefined;
}

/** Returns the server's outcome, or `local` if that outcome cannot be obtained and stored. */
async function askServer(device: Device, local: Outcome): Promise<Outcome> {
  const { request, scan: queued } = local;
  try {
    const response = await requestVerdict(tokenOf(device), queued.input);
    const { verdict, ticket } = response;
    // Release 0.2.0 cannot read outside codes, and a restored server can have lost an import.
    if (verdict === "unreadable" && local.ticket) return local;
    const at = ticket?.scannedAt ?? readClock(device.clock).time;
    const change = { at, before: whereabouts(local.ticket), after: whereabouts(ticket) };
    const scan: StoredScan = {
      ...queued,
      input: { ...queued.input, verdict, isOnline: true },
      stage: "sent",
      ticketId: queued.ticketId ?? ticket?.id,
      change: verdict === "accepted" ? change : undefined,
    };
    await write(async (transaction) => {
      await transaction.objectStore("scans").put(scan);
      // The next scan may be offline, and must not contradict a rejection by the server.
      // It must also recognize a short code that only the server knew.
      if (ticket && (verdict !== "accepted" || !queued.ticketId))
        await remember(transaction, ticket);
    });
    return { ...response, request, scan };
  } catch (error) {
    if (!(await stopIfRejected(error))) return local;
    await write((transaction) => transaction.objectStore("scans").delete(queued.input.sequence));
    throw new NotReadyError();
  }
}

export async function remember(transaction: Transaction, ticket: Ticket): Promise<void> {
  const store = transaction.objectStore("tickets");
  await store.put({ group: (await store.get(ticket.id))?.group, ...ticket });
}

export function withReadyDevice<T>(task: (device: Device) => Promise<T>): Promise<T> {
  return withLock("scan", async () => {
    const device = await readDevice();
    if (!device || statusOf(device) !== "ready") throw new NotReadyError();
    return task(device);
  });
}

/** Returns whether the server's state of a ticket lacks scans of this device. */
async function hasQueuedScans(ticketId: string): Promise<boolean> {
  const scans = await (await database()).getAllFromIndex("scans", "ticketId", ticketId);
  return scans.some(({ stage, change }) => stage === "queued" && change);
}

/** Adds a scan to the upload queue. `describeChange` receives the scan's corrected time. */
export async function append(
  transaction: Transaction,
  fields: Omit<ScanInput, "id" | "sequence" | "deviceTime" | "clockOffset">,
  ticketId?: string,
  describeChange?: (at: number) => StoredScan["change"],
): Promise<StoredScan> {
  const { config, clock, lastSequence } = await updateDevice(transaction, (device) => ({
    clock: readClock(device.clock),
    lastSequence: device.lastSequence + 1,
  }));
  const input = {
    ...fields,
    id: crypto.randomUUID(),
    sequence: lastSequence,
    deviceTime: clock.time - clock.offset,
    clockOffset: clock.offset,
    gateId: config.device.gateId,
  };
  const change = describeChange?.(clock.time);
  const scan: StoredScan = { input, eventId: config.event.id, stage: "queued", ticketId, change };
  await transaction.objectStore("scans").add(scan);
  return scan;
}

function changeOf({ config }: Device, action: Direction, ticket: Ticket | undefined, at: number) {
  const before = whereabouts(ticket);
  const presence = action === "in" ? "inside" : before.presence && "outside";
  const after: Whereabouts = presence
    ? { presence, scannedAt: at, gateId: config.device.gateId }
    : {};
  // The device has seen the earlier scan, so this scan follows it even if the clocks disagree.
  return { at: Math.max(at, before.scannedAt ?? 0), before, after };
}

function whereabouts(ticket: Ticket | undefined): Whereabouts {
  return { presence: ticket?.presence, scannedAt: ticket?.scannedAt, gateId: ticket?.gateId };
}
