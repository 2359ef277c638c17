/**
 * The box office's IndexedDB database, which all tabs share.
 *
 * It is separate from the scanner's, so that an earlier release can still open that one (ADR 133).
 */
import type { DBSchema, IDBPTransaction } from "idb";
import type { BoxOfficeState, EntryInput } from "@/ticketing/box-office/api";
import { openDatabase, type Device } from "@/ticketing/scanner/store";

export interface Shift {
  id: string;
  cashier: string;
  /** The cashier's count. The server may not have it yet. */
  counted?: number;
}

/** What this phone knows about the box office of one event. */
export interface Till {
  eventId: string;
  /** The latest pairing that may sell. It outlives the scanner's, to upload the last entries. */
  seller?: { deviceId: string; token: string; expiresAt: number };
  /** The device's `uploadRound` when the entries were last queued again. */
  uploadRound?: string;
  /** The current or last shift. */
  shift?: Shift;
  state?: BoxOfficeState;
  /** The number of online payments. A state that was requested before one of them is outdated. */
  revision: number;
}

export interface StoredEntry {
  /** The position in the queue. The database assigns it. */
  sequence?: number;
  eventId: string;
  input: EntryInput;
  stage: "queued" | "sent" | "invalid";
  /** The server time of the acknowledgement. */
  sentAt?: number;
  /** The zone and the table of a balance. */
  tableLabel?: string;
}

interface Schema extends DBSchema {
  tills: { key: string; value: Till };
  entries: {
    key: number;
    value: StoredEntry;
    indexes: { stage: string; eventId: string; orderId: string };
  };
}

const STORES = ["tills", "entries"] as const;
export type Transaction = IDBPTransaction<Schema, typeof STORES, "readwrite">;

export const { database, write } = openDatabase<Schema, typeof STORES>(
  "box-office",
  STORES,
  (db) => {
    db.createObjectStore("tills", { keyPath: "eventId" });
    const entries = db.createObjectStore("entries", { keyPath: "sequence", autoIncrement: true });
    entries.createIndex("stage", "stage");
    entries.createIndex("eventId", "eventId");
    entries.createIndex("orderId", "input.orderId");
  },
);

export async function readTill(eventId: string): Promise<Till | undefined> {
  return (await database()).get("tills", eventId);
}

/** Returns the entries of an event that the server has not acknowledged, oldest first. */
export async function readQueue(eventId: string): Promise<StoredEntry[]> {
  const entries = await (await database()).getAllFromIndex("entries", "stage", "queued");
  return entries.filter((entry) => entry.eventId === eventId);
}

/** Merges the result of `change` into an event's till, which it creates if necessary. */
export async function updateTill(
  transaction: Transaction,
  eventId: string,
  change: (till: Till) => Partial<Till>,
): Promise<void> {
  const store = transaction.objectStore("tills");
  const till = (await store.get(eventId)) ?? { eventId, revision: 0 };
  await store.put({ ...till, ...change(till) });
}

/** Returns whether the current pairing sells. The previous release's config omits `canSell`. */
export function isSeller(till: Till, device: Device): boolean {
  return till.seller?.deviceId === device.config.device.id;
}

/** Returns the server's view of the till's shift, once the server knows that shift. */
export function serverShift({ shift, state }: Till) {
  return shift && state?.shift?.id === shift.id ? state.shift : undefined;
}

/** Returns the shift, unless the cashier or the organizer has counted its cash. */
export function openShiftOf(till: Till): Shift | undefined {
  return till.shift?.counted === undefined && !serverShift(till)?.result ? till.shift : undefined;
}
