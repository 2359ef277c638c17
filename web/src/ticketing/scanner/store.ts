/**
 * The scanner's IndexedDB database. All tabs share it, and signing out does not affect it.
 *
 * Only the `tickets` store and `Device.barredTickets` contain names.
 */
import {
  openDB,
  type DBSchema,
  type IDBPDatabase,
  type IDBPTransaction,
  type StoreNames,
} from "idb";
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
  /** Changes whenever the server needs all uploads again: after a pairing or a restore. */
  uploadRound?: string;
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

export const { database, write } = openDatabase<Schema, typeof STORES>("door", STORES, (db) => {
  db.createObjectStore("device");
  db.createObjectStore("tickets", { keyPath: "id" }).createIndex("group", "group");
  const scans = db.createObjectStore("scans", { keyPath: "input.sequence" });
  scans.createIndex("stage", "stage");
  scans.createIndex("ticketId", "ticketId");
});

/** Returns the functions that read and write a database. `create` adds its stores at first use. */
export function openDatabase<Types extends DBSchema, Stores extends readonly StoreNames<Types>[]>(
  name: string,
  stores: Stores,
  create: (db: IDBPDatabase<Types>) => void,
) {
  type Writing = IDBPTransaction<Types, Stores, "readwrite">;
  let connection: Promise<IDBPDatabase<Types>> | undefined;

  function database(): Promise<IDBPDatabase<Types>> {
    connection ??= openDB<Types>(name, 1, {
      upgrade: create,
      // Safari closes the connections of pages in the background.
      terminated: () => (connection = undefined),
    }).catch((cause) => {
      connection = undefined;
      throw new StorageError("the database cannot be opened", { cause });
    });
    return connection;
  }

  /**
   * Runs `change` in one transaction, and resolves when the transaction is on disk.
   * @throws {StorageError} if the transaction fails.
   */
  async function write<T>(change: (transaction: Writing) => Promise<T>): Promise<T> {
    let transaction: Writing | undefined;
    try {
      transaction = (await database()).transaction(stores, "readwrite", { durability: "strict" });
      // The rejection of `done` needs a handler even if `change` throws synchronously.
      const changed = Promise.resolve(transaction).then(change);
      const [result] = await Promise.all([changed, transaction.done]);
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

  return { database, write };
}

export async function readDevice(): Promise<Device | undefined> {
  return (await database()).get("device", "device");
}

export function tokenOf({ pairings, config }: Device): string {
  return pairings[config.event.id]?.token ?? "";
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

/**
 * Runs `task` while no other tab runs one under the same lock.
 *
 * Take `sync` before `scan`, and the box office's `entry-sync` before `entry`.
 */
export async function withLock<T>(
  lock: "sync" | "scan" | "entry-sync" | "entry",
  task: () => Promise<T>,
): Promise<T> {
  const name = `door-${lock}`;
  return globalThis.navigator?.locks ? navigator.locks.request(name, task) : enqueue(name, task);
}
