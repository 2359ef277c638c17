/** The state of the scanner page, and the loop that synchronizes the device. */
import { onScopeDispose, shallowRef } from "vue";
import { forgetReading, readClock } from "@/ticketing/scanner/clock";
import { statusOf, wipeExpiredData, type DeviceStatus } from "@/ticketing/scanner/device";
import { database, readDevice, type Device } from "@/ticketing/scanner/store";
import { synchronize, type Connection } from "@/ticketing/scanner/sync";

export interface ScannerState {
  device: Device;
  status: DeviceStatus;
  /** The corrected time. */
  now: number;
  unsentScans: number;
  /** Scans that the server received but could not use. */
  invalidScans: number;
}

const SYNC_INTERVAL_MS = 4_000;
const SYNC_JITTER_MS = 2_000;
const REFRESH_INTERVAL_MS = 2_000;

export function useScanner() {
  /** `undefined` while loading, and `null` if the device is not paired. */
  const state = shallowRef<ScannerState | null>();
  const connection = shallowRef<Connection>();
  let syncTimer: ReturnType<typeof setTimeout> | undefined;
  let isSyncing = false;
  let isDisposed = false;

  async function refresh(): Promise<void> {
    if (document.hidden) forgetReading();
    try {
      state.value = await readState();
    } catch {
      connection.value = "storage-error";
      state.value ??= null;
    }
  }

  async function syncNow(): Promise<void> {
    if (isSyncing || isDisposed) return;
    isSyncing = true;
    clearTimeout(syncTimer);
    // A failed wipe is repeated in the next pass, and must not prevent the upload.
    await wipeExpiredData().catch(() => undefined);
    connection.value = await synchronize().catch(() => "storage-error" as const);
    await refresh();
    isSyncing = false;
    syncTimer = setTimeout(syncNow, SYNC_INTERVAL_MS + Math.random() * SYNC_JITTER_MS);
  }

  function onVisibilityChange(): void {
    forgetReading();
    if (!document.hidden) void syncNow();
  }

  // Other tabs change the database too, and the age of the data grows during a slow request.
  const refreshTimer = setInterval(refresh, REFRESH_INTERVAL_MS);
  window.addEventListener("online", syncNow);
  document.addEventListener("visibilitychange", onVisibilityChange);
  onScopeDispose(() => {
    isDisposed = true;
    clearInterval(refreshTimer);
    window.removeEventListener("online", syncNow);
    document.removeEventListener("visibilitychange", onVisibilityChange);
  });
  forgetReading();
  void refresh().then(syncNow);

  return { state, connection, refresh, syncNow };
}

async function readState(): Promise<ScannerState | null> {
  const device = await readDevice();
  if (!device) return null;
  const db = await database();
  return {
    device,
    status: statusOf(device),
    now: readClock(device.clock).time,
    unsentScans: await db.countFromIndex("scans", "stage", "queued"),
    invalidScans: await db.countFromIndex("scans", "stage", "invalid"),
  };
}
