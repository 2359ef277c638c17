/**
 * The scanner's IndexedDB database. All tabs share it, and signing out does not affect it.
 *
 * Only the `tickets` store and `Device.barredTickets` contain names.
 */
import { openDB, type DBSchema, type IDBPDatabase, type IDBPTransaction } from "idb";
import { enqueue } from "@/api/queue";
import type { Clock } from "@/ticketing/scanner/clock";
import type {
  BarredTicket,
  Config,
  ScanInput,
  Ticket,
  Whereabouts,
} from "@/ticketing/scanner/protocol";

export interface Device {
  config: Config;
  /** The token for each event, so that an earlier event's scans can still be uploaded. */
  pairings: Record<string, { token: string; expiresAt: number }>;
  /** Why the server no longer accepts this device. */
  stopReason?: "device-revoked" | "device-expired" | "unknown-device";
  cursor?: string;
  /** The server time of the last complete sync. Absent while the device has no tickets. */
  syncedAt?: number;
  barredTickets?: BarredTicket[];
  clock: Clock;
  lastSequence: number;
  walkIns: number;
}

export interface StoredScan {
  input: ScanInput;
  eventId: string;
  /** `sent` scans are acknowledged. `synced` scans are also reflected in the stored tickets. */
  stage: "queued" | "sent" | "synced" | "invalid";
  ticketId?: string;
  /** How an accepted scan changed its ticket. `at` is compared with a synced `scannedAt`. */
  change?: { at: number; before: Whereabouts; after: Whereabouts };
}

interface Schema extends DBSchema {
  device: { key: "device"; value: Device };
  tickets: { key: string; value: Ticket; indexes: { group: string } };
  scans: { key: number; value: StoredScan; indexes: { stage: string; ticketId: string } };
}

const STORES = ["device", "tickets", "scans"] as const;
export type Transaction = IDBPTransaction<Schema, typeof STORES, "readwrite">;

/** A failed write, usually because the storage is full. Nothing of the write was stored. */
export class StorageError extends Error {}

let connection: Promise<IDBPDatabase<Schema>> | undefined;

export function database(): Promise<IDBPDatabase<Schema>> {
  connection ??= openDB<Schema>("door", 1, {
    upgrade(db) {
      db.createObjectStore("device");
      db.createObjectStore("tickets", { keyPath: "id" }).createIndex("group", "group");
      const scans = db.createObjectStore("scans", { keyPath: "input.sequence" });
      scans.createIndex("stage", "stage");
      scans.createIndex("ticketId", "ticketId");
    },
    // Safari closes the connections of pages in the background.
    terminated: () => (connection = undefined),
  }).catch((cause) => {
    connection = undefined;
    throw new StorageError("the database cannot be opened", { cause });
  });
  return connection;
}

export async function readDevice(): Promise<Device | undefined> {
  return (await database()).get("device", "device");
}

export function tokenOf({ pairings, config }: Device): string {
  return pairings[config.event.id]?.token ?? "";
}

/**
 * Runs `change` in one transaction, and resolves when the transaction is on disk.
 * @throws {StorageError} if the transaction fails.
 */
export async function write<T>(change: (transaction: Transaction) => Promise<T>): Promise<T> {
  let transaction: Transaction | undefined;
  try {
    transaction = (await database()).transaction(STORES, "readwrite", { durability: "strict" });
    const [result] = await Promise.all([change(transaction), transaction.done]);
    return result;
  } catch (cause) {
    try {
      transaction?.abort();
    } catch {
      // The browser has already aborted the transaction.
    }
    throw new StorageError("the write failed", { cause });
  }
}

/** Merges the result of `change` into the stored device, and returns the new device. */
export async function updateDevice(
  transaction: Transaction,
  change: (device: Device) => Partial<Device>,
): Promise<Device> {
  const store = transaction.objectStore("device");
  const device = await store.get("device");
  if (!device) throw new Error("the device is not paired");
  const updated = { ...device, ...change(device) };
  await store.put(updated, "device");
  return updated;
}

/** Runs `task` while no other tab runs one under the same lock. Take `sync` before `scan`. */
export async function withLock<T>(lock: "sync" | "scan", task: () => Promise<T>): Promise<T> {
  const name = `door-${lock}`;
  return globalThis.navigator?.locks ? navigator.locks.request(name, task) : enqueue(name, task);
}
