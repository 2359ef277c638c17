/** Uploads the scan queue, and downloads changes to the rules and tickets. */
import { requestSyncPage, uploadRedemptions, uploadScans } from "@/ticketing/scanner/api";
import { serverClock } from "@/ticketing/scanner/clock";
import { queueAgain, stopIfRejected } from "@/ticketing/scanner/device";
import type { Ticket, UploadResult } from "@/ticketing/scanner/protocol";
import {
  database,
  readDevice,
  StorageError,
  tokenOf,
  updateDevice,
  withLock,
  write,
  type Device,
  type StoredScan,
  type Transaction,
} from "@/ticketing/scanner/store";

// A batch must finish well within the request timeout, also on a busy server.
const BATCH_SIZE = 25;

export type Connection = "online" | "offline" | "upload-error" | "storage-error";

/** Uploads, then downloads. A failure of either step does not prevent the other. */
export function synchronize(): Promise<Connection> {
  return withLock("sync", async () => {
    const device = await readDevice();
    if (!device) return "offline";
    const errors: unknown[] = [];
    const record = (error: unknown) => void errors.push(error);
    let isUploaded = await uploadQueue(device, record);
    const uploadAgain = async () => {
      isUploaded = await uploadQueue(device, record);
    };
    if (!device.stopReason) {
      await download(device, uploadAgain).catch(
        async (error) => (await stopIfRejected(error)) || record(error),
      );
    }
    if (errors.some((error) => error instanceof StorageError)) return "storage-error";
    if (errors.length) return "offline";
    return isUploaded ? "online" : "upload-error";
  });
}

/** Uploads the queued scans of all events. Returns whether every request succeeded. */
async function uploadQueue(device: Device, onStorageError: (error: unknown) => void) {
  // The lock hides a scan that still waits for the server's verdict.
  const queue = await withLock("scan", async () =>
    (await database()).getAllFromIndex("scans", "stage", "queued"),
  );
  let isUploaded = true;
  for (const [eventId, { token }] of Object.entries(device.pairings)) {
    const scans = queue.filter((scan) => scan.eventId === eventId);
    for (const send of [uploadScans, uploadRedemptions]) {
      const own = scans.filter(
        ({ input }) => (input.action === "redeem") === (send !== uploadScans),
      );
      await upload(send, token, own, onStorageError).catch(() => (isUploaded = false));
    }
  }
  return isUploaded;
}

async function upload(
  send: typeof uploadScans,
  token: string,
  scans: StoredScan[],
  onError: (error: unknown) => void,
) {
  for (let start = 0; start < scans.length; start += BATCH_SIZE) {
    const batch = scans.slice(start, start + BATCH_SIZE);
    const inputs = batch.map(({ input }) => input);
    const { results } = await send(token, inputs);
    // Continue after a failed write, so that a device with full storage still uploads everything.
    await write((transaction) => acknowledge(transaction, batch, results)).catch(onError);
  }
}

async function acknowledge(transaction: Transaction, batch: StoredScan[], results: UploadResult[]) {
  const store = transaction.objectStore("scans");
  const writes = batch.map((scan, index) => {
    const status = results[index]?.status;
    return status && store.put({ ...scan, stage: status === "invalid" ? "invalid" : "sent" });
  });
  await Promise.all(writes);
}

/**
 * Downloads and stores all pages of the delta feed.
 *
 * A full sync is stored only when it is complete. If the connection fails halfway, the device
 * therefore still has its earlier list of revoked tickets.
 */
async function download(device: Device, uploadAgain: () => Promise<void>): Promise<void> {
  const db = await database();
  const sentScans = await db.getAllFromIndex("scans", "stage", "sent");
  const unsentScans = await db.countFromIndex("scans", "stage", "queued");
  let { cursor } = device;
  let isFullSync = !cursor;
  let isQueuedAgain = false;
  let tickets: Ticket[] = [];
  for (;;) {
    const sentAt = performance.now();
    const page = await requestSyncPage(tokenOf(device), cursor, unsentScans);
    const { config } = page;
    const clock = serverClock(config.serverTime, sentAt);
    cursor = page.cursor;
    isFullSync ||= page.isReset;
    if (page.isReset) {
      // Until the restored server has these scans, other devices can admit their tickets again.
      await withLock("scan", () =>
        write((transaction) => queueAgain(transaction, config.event.id)),
      );
      isQueuedAgain = true;
      await uploadAgain();
    }
    const rows = page.tickets.concat(page.sealedTickets ?? []);
    tickets = isFullSync && !page.isReset ? tickets.concat(rows) : rows;
    if (isFullSync && page.hasMore) continue;
    const save = async (transaction: Transaction) => {
      const store = transaction.objectStore("tickets");
      if (isFullSync) await store.clear();
      await Promise.all(tickets.map((ticket) => store.put(ticket)));
      await updateDevice(transaction, () => ({ cursor }));
      if (page.hasMore) return;
      if (!isFullSync) await markSynced(transaction, sentScans);
      else if (!isQueuedAgain) await queueAgain(transaction, config.event.id);
      const pairing = { token: tokenOf(device), expiresAt: config.device.expiresAt };
      await updateDevice(transaction, ({ pairings }) => ({
        config,
        clock,
        syncedAt: config.serverTime,
        barredTickets: page.barredTickets,
        pairings: { ...pairings, [config.event.id]: pairing },
      }));
    };
    // A scan in progress may have revealed that the device is revoked, and wiped the names.
    await withLock("scan", async () => (await readDevice())?.stopReason ?? write(save));
    if (!page.hasMore) return;
  }
}

async function markSynced(transaction: Transaction, scans: StoredScan[]): Promise<void> {
  const store = transaction.objectStore("scans");
  await Promise.all(scans.map((scan) => store.put({ ...scan, stage: "synced" })));
}
