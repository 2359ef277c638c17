/**
 * Records the entries of a shift. Each function resolves when its entry is on disk.
 *
 * All of them throw `StorageError` if nothing could be stored, and `RejectedError` if the entry is
 * not possible. In both cases the cashier must not take any money.
 */
import { ApiError } from "@/api/errors";
import {
  requestPayment,
  type EntryInput,
  type SaleLine,
  type Tender,
} from "@/ticketing/box-office/api";
import { closedReason, currentOffers, type LateGuest } from "@/ticketing/box-office/offers";
import {
  database,
  isSeller,
  openShiftOf,
  readQueue,
  readTill,
  updateTill,
  write,
  type Shift,
  type StoredEntry,
  type Till,
} from "@/ticketing/box-office/store";
import { isPaidHere, type Balance } from "@/ticketing/box-office/tables";
import { wellFormed } from "@/ticketing/scanner/api";
import { readClock } from "@/ticketing/scanner/clock";
import { statusOf } from "@/ticketing/scanner/device";
import { readDevice, tokenOf, withLock, type Device } from "@/ticketing/scanner/store";

type Fields = Omit<EntryInput, "id" | "shiftId" | "deviceTime" | "clockOffset">;

interface Context {
  device: Device;
  till: Till;
  shift: Shift;
}

/** How long a guest waits for the server if the device may decide by itself. */
const SHORT_TIMEOUT_MS = 1_500;
const LONG_TIMEOUT_MS = 6_000;
/** The server's limit per device. A new pairing can upload all shifts of the phone again. */
const MAX_SHIFTS = 25;

/** The entry was not recorded. `code` is the server's error code, or the device's own. */
export class RejectedError extends Error {
  constructor(readonly code: string) {
    super(code);
  }
}

export function openShift(cashier: string, openingFloat: number): Promise<void> {
  return withTill(async (device, till) => {
    if (openShiftOf(till)) throw new RejectedError("already-open");
    const entries = await (await database()).getAllFromIndex("entries", "eventId", till.eventId);
    const shiftIds = new Set(entries.map(({ input }) => input.shiftId));
    if (shiftIds.size >= MAX_SHIFTS) throw new RejectedError("shift-limit");
    const shift = { id: crypto.randomUUID(), cashier };
    await append({ device, till, shift }, { kind: "open", cashier, amount: openingFloat });
  });
}

/** Records cash that is added to the drawer, or taken out if `amount` is negative. */
export function moveCash(amount: number, reason: string): Promise<void> {
  return withOpenShift((context) => append(context, { kind: "movement", amount, reason }));
}

export function requestVoid(targetId: string, reason: string): Promise<void> {
  return withOpenShift((context) => append(context, { kind: "void", targetId, reason }));
}

/** Records the count. It follows the shift's sales in the queue, so they are uploaded first. */
export function closeShift(counted: number): Promise<void> {
  return withOpenShift(({ shift, ...context }) =>
    append({ ...context, shift: { ...shift, counted } }, { kind: "close", amount: counted }),
  );
}

/** Sells tickets. Without the server, only the allotment and a late guest's place can be sold. */
export function sell(
  lines: SaleLine[],
  tender: Tender,
  reason?: string,
  guest?: LateGuest,
): Promise<StoredEntry> {
  return withOpenShift(async (context) => {
    const { device, till } = context;
    const { time } = readClock(device.clock);
    if (!till.state || closedReason(till.state, device.config.rules, time)) {
      throw new RejectedError("not-on-sale");
    }
    const offers = currentOffers(till.state, await readQueue(till.eventId), time, guest);
    const isInAllotment = lines.every((line) =>
      offers.some(({ typeId, allotment }) => typeId === line.typeId && allotment >= line.quantity),
    );
    const sale = {
      kind: "sale",
      lines,
      tender,
      reason,
      replacesTicketId: guest?.ticketId,
    } as const;
    return pay(context, newEntry(context, sale), isInAllotment);
  });
}

export function takeBalance(balance: Balance, tender: Tender): Promise<StoredEntry> {
  const { orderId, amount, tableLabel } = balance;
  return withOpenShift(async (context) => {
    if (await isPaidHere(context.device, orderId)) throw new RejectedError("already-paid");
    const entry = newEntry(context, { kind: "balance", orderId, amount, tender });
    return pay(context, { ...entry, tableLabel }, true);
  });
}

/**
 * Asks the server for a payment, or decides offline if `isAllowedOffline`.
 *
 * The entry that applies if no response arrives is queued first: the payment itself, or its
 * abandonment. The outcome is therefore defined even if the page closes during the request.
 */
async function pay(context: Context, payment: StoredEntry, isAllowedOffline: boolean) {
  const queue = await readQueue(payment.eventId);
  // The server would sell tickets of the allotment that the queued sales have already taken.
  const canAsk = navigator.onLine !== false && !queue.some(({ input }) => input.tender);
  if (!canAsk && !isAllowedOffline) throw new RejectedError("no-allotment");
  const fallback = isAllowedOffline
    ? payment
    : newEntry(context, { kind: "abandon", targetId: payment.input.id });
  const sequence = await write((transaction) => transaction.objectStore("entries").add(fallback));
  const timeoutMs = isAllowedOffline ? SHORT_TIMEOUT_MS : LONG_TIMEOUT_MS;
  try {
    if (canAsk) return await askServer(context.device, { ...payment, sequence }, timeoutMs);
  } catch (error) {
    if (isRejection(error, payment.input) && (await tryDelete(sequence))) {
      throw new RejectedError(error.code);
    }
  }
  if (!isAllowedOffline) throw new RejectedError("no-allotment");
  return payment;
}

/** Sends a payment. If the server accepts it, the payment replaces its fallback in the queue. */
async function askServer(device: Device, payment: StoredEntry, timeoutMs: number) {
  const state = await requestPayment(tokenOf(device), payment.input, timeoutMs);
  const input = { ...payment.input, isOnline: true };
  const sent: StoredEntry = { ...payment, input, stage: "sent", sentAt: state.serverTime };
  await write(async (transaction) => {
    await transaction.objectStore("entries").put(sent);
    await updateTill(transaction, sent.eventId, (till) => ({ state, revision: till.revision + 1 }));
  });
  return sent;
}

function isRejection(error: unknown, { kind }: EntryInput): error is ApiError {
  if (!(error instanceof ApiError)) return false;
  // During an upgrade, a server of the previous release does not know the route.
  if (error.status === 404) return kind === "balance";
  return error.status === 401 || !error.isTransient;
}

/** Removes a fallback from the queue, and returns whether that worked. Otherwise it applies. */
function tryDelete(sequence: number): Promise<boolean> {
  return write((transaction) => transaction.objectStore("entries").delete(sequence)).then(
    () => true,
    () => false,
  );
}

/** Queues an entry, and stores the context's shift with it. */
async function append(context: Context, fields: Fields): Promise<void> {
  const entry = newEntry(context, fields);
  await write(async (transaction) => {
    await transaction.objectStore("entries").add(entry);
    await updateTill(transaction, entry.eventId, () => ({ shift: context.shift }));
  });
}

function newEntry({ device, till, shift }: Context, fields: Fields): StoredEntry {
  const { time, offset } = readClock(device.clock);
  const input = {
    ...fields,
    id: crypto.randomUUID(),
    shiftId: shift.id,
    deviceTime: time - offset,
    clockOffset: offset,
    cashier: wellFormed(fields.cashier),
    reason: wellFormed(fields.reason),
  };
  return { eventId: till.eventId, input, stage: "queued" };
}

function withTill<T>(task: (device: Device, till: Till) => Promise<T>): Promise<T> {
  return withLock("entry", async () => {
    const device = await readDevice();
    const till = device && (await readTill(device.config.event.id));
    if (!device || !till || !isSeller(till, device) || statusOf(device) !== "ready") {
      throw new RejectedError("not-ready");
    }
    return task(device, till);
  });
}

function withOpenShift<T>(task: (context: Context) => Promise<T>): Promise<T> {
  return withTill((device, till) => {
    const shift = openShiftOf(till);
    if (!shift) throw new RejectedError("shift-closed");
    return task({ device, till, shift });
  });
}
