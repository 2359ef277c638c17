/** The life cycle of a device: pairing, revocation and expiry. */
import { ApiError } from "@/api/errors";
import { requestPairing } from "@/ticketing/scanner/api";
import { readClock, serverClock } from "@/ticketing/scanner/clock";
import {
  database,
  readDevice,
  updateDevice,
  withLock,
  write,
  type Device,
  type Transaction,
} from "@/ticketing/scanner/store";

const STOP_REASONS = ["device-revoked", "device-expired", "unknown-device"] as const;

export type DeviceStatus = "ready" | "downloading" | NonNullable<Device["stopReason"]>;

/** Returns the pairing code in a pairing link, or in a text that is only the code. */
export function parsePairingCode(text: string): string | undefined {
  return /^(?:\S*\/door#)?([\w.~-]{8,200})$/.exec(text.trim())?.[1];
}

export function statusOf(device: Device): DeviceStatus {
  if (device.stopReason) return device.stopReason;
  if (readClock(device.clock).time >= device.config.device.expiresAt) return "device-expired";
  return device.syncedAt === undefined ? "downloading" : "ready";
}

/** Pairs this device. Retains all scans, and queues those of the same event again. */
export async function pair(code: string): Promise<void> {
  // The code works only once, so check first that the token can be stored.
  await database();
  const sentAt = performance.now();
  const { token, config } = await requestPairing(code);
  const clock = serverClock(config.serverTime, sentAt);
  const eventId = config.event.id;
  const save = async (transaction: Transaction) => {
    const previous = await transaction.objectStore("device").get("device");
    const device: Device = {
      config,
      clock,
      pairings: { ...previous?.pairings, [eventId]: { token, expiresAt: config.device.expiresAt } },
      lastSequence: previous?.lastSequence ?? 0,
      walkIns: previous?.config.event.id === eventId ? previous.walkIns : 0,
    };
    await transaction.objectStore("tickets").clear();
    await transaction.objectStore("device").put(device, "device");
    await queueAgain(transaction, eventId);
  };
  await withLock("sync", () => withLock("scan", () => write(save)));
}

/** Returns all scans of an event to the upload queue. The box office follows at its next sync. */
export async function queueAgain(transaction: Transaction, eventId: string): Promise<void> {
  const store = transaction.objectStore("scans");
  const scans = (await store.getAll()).filter((scan) => scan.eventId === eventId);
  await Promise.all(scans.map((scan) => store.put({ ...scan, stage: "queued" })));
  await updateDevice(transaction, () => ({ uploadRound: crypto.randomUUID() }));
}

/** Stops the device if `error` says that the server no longer accepts it. Returns whether it did. */
export async function stopIfRejected(error: unknown): Promise<boolean> {
  const stopReason = STOP_REASONS.find((code) => error instanceof ApiError && error.code === code);
  if (stopReason) await wipeTickets({ stopReason });
  return stopReason !== undefined;
}

/**
 * Deletes the names and the uploaded scans of expired pairings. Never deletes a queued scan.
 *
 * A restore can need the scans again, so only the server's clock decides that they have expired.
 */
export async function wipeExpiredData(): Promise<void> {
  const device = await readDevice();
  if (!device) return;
  const { time } = readClock(device.clock);
  if (device.cursor && time >= device.config.device.expiresAt) await wipeTickets({});
  const { config, pairings, stopReason } = device;
  const isExpired = (eventId: string) =>
    eventId === config.event.id
      ? stopReason === "device-expired"
      : config.serverTime >= (pairings[eventId]?.expiresAt ?? 0);
  await write(async (transaction) => {
    await updateDevice(transaction, ({ clock }) => ({ clock: readClock(clock) }));
    if (!Object.keys(device.pairings).some(isExpired)) return;
    const store = transaction.objectStore("scans");
    const scans = await store.getAll();
    const expired = scans.filter(({ stage, eventId }) => stage !== "queued" && isExpired(eventId));
    await Promise.all(expired.map(({ input }) => store.delete(input.sequence)));
    await forgetUnusedPairings(transaction, new Set(scans.map(({ eventId }) => eventId)));
  });
}

async function forgetUnusedPairings(transaction: Transaction, usedIds: Set<string>) {
  await updateDevice(transaction, ({ pairings, config }) => ({
    pairings: Object.fromEntries(
      Object.entries(pairings).filter(([id]) => id === config.event.id || usedIds.has(id)),
    ),
  }));
}

async function wipeTickets(change: Partial<Device>): Promise<void> {
  await write(async (transaction) => {
    await transaction.objectStore("tickets").clear();
    await updateDevice(transaction, () => ({
      ...change,
      cursor: undefined,
      syncedAt: undefined,
      barredTickets: undefined,
    }));
  });
}
