/** The state of the box office on the scanner page, and the loop that synchronizes it. */
import { onScopeDispose, shallowRef, watch } from "vue";
import {
  database,
  readQueue,
  readTill,
  type StoredEntry,
  type Till,
} from "@/ticketing/box-office/store";
import { synchronizeTills } from "@/ticketing/box-office/sync";
import type { ScannerState } from "@/ticketing/scanner/useScanner";

export interface TillSnapshot {
  /** Absent unless the device sells or decides voids. */
  till?: Till;
  /** The current event's entries that are not uploaded. */
  queue: StoredEntry[];
  /** The number of entries of all events that are not uploaded. */
  unsentEntries: number;
  invalidEntries: number;
  isOffline: boolean;
}

const SYNC_INTERVAL_MS = 4_000;
const SYNC_JITTER_MS = 2_000;

/** The loop is separate from the scanner's, so that a long download does not delay the money. */
export function useTill(scanner: () => ScannerState | null | undefined) {
  const snapshot = shallowRef<TillSnapshot>();
  let isOffline = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isSyncing = false;
  let isSyncDue = false;
  let isDisposed = false;

  async function refresh(): Promise<void> {
    const eventId = scanner()?.device.config.event.id;
    // The scanner reports unavailable storage, and an entry fails with its own error.
    const stored = eventId ? await readSnapshot(eventId).catch(() => undefined) : undefined;
    if (stored) snapshot.value = { ...stored, isOffline };
  }

  async function syncNow(): Promise<void> {
    isSyncDue = isSyncing;
    if (isSyncing || isDisposed) return;
    isSyncing = true;
    clearTimeout(timer);
    isOffline = !(await synchronizeTills().catch(() => false));
    await refresh();
    isSyncing = false;
    timer = setTimeout(syncNow, isSyncDue ? 0 : SYNC_INTERVAL_MS + Math.random() * SYNC_JITTER_MS);
  }

  /** Shows a change immediately, and uploads it. */
  async function onChange(): Promise<void> {
    await refresh();
    void syncNow();
  }

  // The scanner reads its state every two seconds, which also reveals the entries of other tabs.
  watch(scanner, refresh);
  watch(() => scanner()?.device.uploadRound ?? scanner()?.device.config.device.id, syncNow);
  window.addEventListener("online", syncNow);
  window.addEventListener("offline", syncNow);
  onScopeDispose(() => {
    isDisposed = true;
    window.removeEventListener("online", syncNow);
    window.removeEventListener("offline", syncNow);
  });

  return { snapshot, onChange };
}

async function readSnapshot(eventId: string): Promise<Omit<TillSnapshot, "isOffline">> {
  const db = await database();
  const invalid = await db.getAllFromIndex("entries", "stage", "invalid");
  return {
    till: await readTill(eventId),
    queue: await readQueue(eventId),
    unsentEntries: await db.countFromIndex("entries", "stage", "queued"),
    invalidEntries: invalid.filter((entry) => entry.eventId === eventId).length,
  };
}
