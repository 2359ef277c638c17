/** Offline support: registers the service worker, caches tickets and handles app updates. */
import { watch } from "vue";
import { useRouter } from "vue-router";
import { t } from "@/kit/language";
import { deviceStorage } from "@/kit/storage";
import { showToast } from "@/kit/toasts";
import { affectsTickets, usePushes, useSignals, type Push } from "@/notifications/realtime";
import { pathWithoutLanguage } from "@/router";
import { deviceOrders } from "@/ticketing/guest-checkout/deviceOrders";
import { isOrganization, userId } from "@/users/session";

const WORKER_URL = "/sw.js";
const DOOR_DEVICE_KEY = "door-device";

/** Caches the app and the user's tickets after sign-in, when the browser is idle. */
export function useOfflineSupport(): void {
  watch(
    userId,
    (id) => {
      if (id) requestIdle(() => void prepareForOffline().catch(() => undefined));
    },
    { immediate: true },
  );
  useDeviceOrders();
  usePushes((push) => affectsTickets(push) && refreshOfflineTickets(push).catch(() => undefined));
  useSignals(({ event }) => event === "resync" && prepareForOffline().catch(() => undefined));
  const workers = serviceWorkers();
  if (workers) useAppUpdates(workers);
  if (deviceStorage.getItem(DOOR_DEVICE_KEY)) wipeExpiredDoorData().catch(() => undefined);
}

/** Caches the app for a guest buyer, and opens the tickets if the app starts without a network. */
function useDeviceOrders(): void {
  const router = useRouter();
  const hasCodes = () =>
    deviceOrders.value.some(({ copy }) => copy?.tickets.some(({ code }) => code));
  watch(hasCodes, (isNeeded) => isNeeded && registerWorker(), { immediate: true });
  void router.isReady().then(async () => {
    const { name } = router.currentRoute.value;
    if (!deviceOrders.value.length || name === "tickets") return;
    if (name === "home" && !navigator.onLine && hasCodes())
      return router.replace({ name: "tickets" });
    requestIdle(() => void refreshDeviceOrders().catch(() => undefined));
  });
}

async function refreshDeviceOrders(): Promise<void> {
  await (await import("@/ticketing/guest-checkout/deviceTickets")).refreshDeviceOrders();
}

/** Makes every page delete expired guest names, because staff may never reopen the scanner. */
export function markDoorDevice(): void {
  deviceStorage.setItem(DOOR_DEVICE_KEY, "yes");
}

async function wipeExpiredDoorData(): Promise<void> {
  const { wipeExpiredData } = await import("@/ticketing/scanner/device");
  await wipeExpiredData();
  await (await import("@/ticketing/box-office/sync")).wipeExpiredTills();
}

/** Returns `undefined` in in-app browsers, and in sandboxed frames, where the property throws. */
function serviceWorkers(): ServiceWorkerContainer | undefined {
  try {
    return navigator.serviceWorker;
  } catch {
    return undefined;
  }
}

/**
 * Registers the service worker, which caches the app's code, fonts and languages.
 *
 * Never rejects, because tickets must be stored even if the browser denies the worker.
 */
export async function registerWorker(): Promise<void> {
  // Do not cache in development, where files change with every edit.
  if (!import.meta.env.PROD) return;
  await serviceWorkers()
    ?.register(WORKER_URL)
    .catch(() => undefined);
}

async function prepareForOffline(): Promise<void> {
  // A registration can wait until the whole app is cached, which must not delay the tickets.
  void registerWorker();
  // Organizations sell tickets and do not need offline tickets of their own.
  if (isOrganization.value) return;
  const { cacheTickets } = await import("@/ticketing/tickets/offlineCache");
  await cacheTickets();
}

async function refreshOfflineTickets({ data }: Push): Promise<void> {
  const { cacheTickets, dropCachedCode, refreshCachedTickets } =
    await import("@/ticketing/tickets/offlineCache");
  // Drop the code first, because the refresh can fail.
  if (data.type === "transfer-accepted") dropCachedCode(String(data.metadata?.ticketId));
  if (data.type === "order-confirmed" || data.type === "ticket-received") await cacheTickets();
  else await refreshCachedTickets(String(data.metadata?.eventId));
}

/**
 * Announces a new app version and loads it on the next navigation, so that no input is lost.
 *
 * During checkout and check-in, both wait until the user leaves those pages.
 */
function useAppUpdates(workers: ServiceWorkerContainer): void {
  const router = useRouter();
  let isControlled = workers.controller !== null;
  let isOutdated = false;

  workers.addEventListener("controllerchange", () => {
    if (isControlled && !router.currentRoute.value.meta.uninterrupted) {
      showToast(t("site.newVersion"));
    }
    isOutdated = isControlled;
    isControlled = true;
  });
  document.addEventListener("visibilitychange", async () => {
    if (document.hidden) return;
    const worker = await workers.getRegistration().catch(() => undefined);
    await worker?.update().catch(() => undefined);
  });
  router.beforeEach((to, from) => {
    if (!isOutdated || to.meta.uninterrupted) return;
    if (pathWithoutLanguage(to) === pathWithoutLanguage(from)) return;
    // In a back navigation, the location has already changed to the target.
    if (location.href === new URL(to.fullPath, location.origin).href) location.reload();
    else location.assign(to.fullPath);
    // Never resolve, so that the router does nothing while the page unloads.
    return new Promise(() => undefined);
  });
}

function requestIdle(callback: () => void): void {
  // Safari does not support requestIdleCallback.
  if ("requestIdleCallback" in window) requestIdleCallback(callback, { timeout: 3_000 });
  else setTimeout(callback, 1_000);
}
