/** Uploads the queued entries, and downloads the prices, the allotments and the voids. */
import {
  requestState,
  sendDecision,
  uploadEntries,
  type BoxOfficeState,
  type VoidDecision,
} from "@/ticketing/box-office/api";
import {
  database,
  isSeller,
  readQueue,
  readTill,
  updateTill,
  write,
  type StoredEntry,
  type Till,
  type Transaction,
} from "@/ticketing/box-office/store";
import { wellFormed } from "@/ticketing/scanner/api";
import { readClock } from "@/ticketing/scanner/clock";
import { readDevice, tokenOf, withLock, type Device } from "@/ticketing/scanner/store";

// The server assumes that more entries follow a batch of this size, and retains the allotment.
const BATCH_SIZE = 100;

/** Synchronizes the tills of all events. Returns whether every step succeeded for the current one. */
export function synchronizeTills(): Promise<boolean> {
  return withLock("entry-sync", async () => {
    const device = await readDevice();
    if (!device) return true;
    const eventId = device.config.event.id;
    const isSynced = await synchronizeCurrent(device).then(
      () => true,
      () => false,
    );
    for (const till of await (await database()).getAll("tills")) {
      // The next pass repeats a failed upload.
      if (till.eventId !== eventId) await upload(device, till.eventId).catch(() => undefined);
    }
    await wipeExpiredTills();
    return isSynced;
  });
}

async function synchronizeCurrent(device: Device): Promise<void> {
  const { config } = device;
  const eventId = config.event.id;
  const decidesVoids = config.device.kind === "lead" && config.hasDoorPayments;
  const isInvolved = (config.device.canSell || decidesVoids) && !device.stopReason;
  const stored = await readTill(eventId);
  if (!stored && !isInvolved) return;
  // A device whose storage is full must still upload what it has.
  await withLock("entry", () => followPairing(device, stored)).catch(() => undefined);
  await upload(device, eventId);
  const till = await readTill(eventId);
  if (!till || device.stopReason) return;
  const unsentEntries = (await readQueue(eventId)).length;
  const state = await requestState(tokenOf(device), till.shift?.id, unsentEntries);
  await write((transaction) => saveState(transaction, till, state));
}

/** Stores the token of a selling device, and queues all entries again after a restore or pairing. */
async function followPairing(device: Device, till: Till | undefined): Promise<void> {
  const { config, uploadRound } = device;
  const { id: deviceId, expiresAt, canSell } = config.device;
  const seller = canSell ? { deviceId, token: tokenOf(device), expiresAt } : till?.seller;
  const isNewRound = till?.uploadRound !== uploadRound;
  const isSameSeller =
    seller?.token === till?.seller?.token && seller?.expiresAt === till?.seller?.expiresAt;
  if (till && !isNewRound && isSameSeller) return;
  await write(async (transaction) => {
    await updateTill(transaction, config.event.id, (stored) => ({
      seller,
      uploadRound,
      // The allotment belongs to the earlier pairing.
      state: canSell && !isSeller(stored, device) ? undefined : stored.state,
    }));
    if (!isNewRound) return;
    const store = transaction.objectStore("entries");
    const entries = await store.index("eventId").getAll(config.event.id);
    await Promise.all(entries.map((entry) => store.put({ ...entry, stage: "queued" })));
  });
}

async function upload(device: Device, eventId: string): Promise<void> {
  // The lock hides the fallback of a payment that still waits for the server's response.
  const [till, queue] = await withLock("entry", () =>
    Promise.all([readTill(eventId), readQueue(eventId)]),
  );
  if (!till?.seller) return;
  for (let start = 0; start < queue.length; start += BATCH_SIZE) {
    const batch = queue.slice(start, start + BATCH_SIZE);
    const inputs = batch.map(({ input }) => input);
    const { results, state } = await uploadEntries(till.seller.token, till.shift?.id, inputs);
    const sentAt = readClock(device.clock).time;
    const acknowledged = batch.flatMap((entry, index): StoredEntry[] => {
      const status = results[index]?.status;
      return status ? [{ ...entry, sentAt, stage: status === "invalid" ? "invalid" : "sent" }] : [];
    });
    // One transaction, so that the sales are subtracted from the allotment exactly once.
    const acknowledge = async (transaction: Transaction) => {
      await Promise.all(acknowledged.map((entry) => transaction.objectStore("entries").put(entry)));
      if (state) await saveState(transaction, till, state);
    };
    // After a failed write, the batch stays queued, and the server ignores its repetition.
    await withLock("entry", () => write(acknowledge)).catch(() => undefined);
  }
}

/** Stores a state, unless an online payment has stored a newer one since `before` was read. */
function saveState(transaction: Transaction, before: Till, state: BoxOfficeState): Promise<void> {
  return updateTill(transaction, before.eventId, ({ revision }) =>
    revision === before.revision ? { state } : {},
  );
}

/**
 * Approves or rejects another device's void. This needs a connection.
 * @throws {ApiError}
 */
export function decideVoid(device: Device, decision: VoidDecision): Promise<void> {
  return withLock("entry-sync", async () => {
    const till = await readTill(device.config.event.id);
    const request = { ...decision, decidedBy: wellFormed(decision.decidedBy) };
    const state = await sendDecision(tokenOf(device), till?.shift?.id, request);
    if (till) await write((transaction) => saveState(transaction, till, state));
  });
}

/**
 * Deletes the tills of expired pairings, with their cashiers' names. Never deletes a queued entry.
 *
 * A restore can need the entries again, so only the server's clock decides that they have expired.
 */
export async function wipeExpiredTills(): Promise<void> {
  const device = await readDevice();
  if (!device) return;
  for (const { eventId, seller } of await (await database()).getAll("tills")) {
    const isExpired =
      eventId === device.config.event.id
        ? device.stopReason === "device-expired"
        : device.config.serverTime >= (seller?.expiresAt ?? 0);
    if (!isExpired) continue;
    await write(async (transaction) => {
      const store = transaction.objectStore("entries");
      const entries = await store.index("eventId").getAll(eventId);
      if (entries.some(({ stage }) => stage === "queued")) return;
      await Promise.all(entries.map(({ sequence = 0 }) => store.delete(sequence)));
      await transaction.objectStore("tills").delete(eventId);
    });
  }
}
