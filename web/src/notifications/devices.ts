/** Having news pushed to this device while the site is closed. */
import { body, notifications } from "@/api/client";
import { language } from "@/kit/language";
import { onDeliberateSignOut, userId } from "@/users/session";

// Whose news comes to this device: the browser does not know.
const OWNER = "pushed-to";

export type DeviceState = "on" | "off" | "denied" | "impossible";

/** Returns whether news comes to this device, or why it cannot. */
export async function deviceState(): Promise<DeviceState> {
  if (!("serviceWorker" in navigator && "PushManager" in window && "Notification" in window)) {
    return "impossible";
  }
  if (Notification.permission === "denied") return "denied";
  const isMine = localStorage.getItem(OWNER) === userId.value;
  return isMine && (await subscription()) ? "on" : "off";
}

async function subscription(): Promise<PushSubscription | null> {
  const worker = await navigator.serviceWorker.getRegistration();
  return (await worker?.pushManager.getSubscription()) ?? null;
}

/** Has news pushed here from now on; the browser asks first. */
export async function pushHere(): Promise<DeviceState> {
  if ((await Notification.requestPermission()) !== "granted") return deviceState();
  await subscribe();
  localStorage.setItem(OWNER, userId.value);
  return "on";
}

async function subscribe(): Promise<void> {
  await navigator.serviceWorker.register("/sw.js");
  const { pushManager } = await navigator.serviceWorker.ready;
  const { publicKey } = await body(notifications.GET("/v2/notifications/devices/key"));
  const made = await pushManager.subscribe({
    userVisibleOnly: true,
    applicationServerKey: publicKey,
  });
  await tellOf(made);
}

/** Goes on where pushes ended with the session before: whoever signs in again still wants them. */
export async function resumePushes(): Promise<void> {
  if (localStorage.getItem(OWNER) !== userId.value) return;
  const found = await subscription();
  if (found) await tellOf(found);
  else if (Notification.permission === "granted") await subscribe();
}

/** Takes news off the screen, and ends pushes here: offline, the service hears of no sign-out. */
async function clearDevice(): Promise<void> {
  const worker = await navigator.serviceWorker.getRegistration();
  for (const shown of (await worker?.getNotifications()) ?? []) shown.close();
  await (await subscription())?.unsubscribe();
}

onDeliberateSignOut(() => localStorage.getItem(OWNER) && clearDevice().catch(() => undefined));

async function tellOf(found: PushSubscription): Promise<void> {
  const { endpoint = "", keys } = found.toJSON();
  const device = {
    endpoint,
    keys: { p256dh: keys?.p256dh ?? "", auth: keys?.auth ?? "" },
    language: language.value,
  };
  await body(notifications.PUT("/v2/notifications/devices", { body: device }));
}

/** Has nothing pushed here any more. */
export async function pushNoMore(): Promise<DeviceState> {
  localStorage.removeItem(OWNER);
  const found = await subscription();
  if (found) {
    await found.unsubscribe();
    const query = { endpoint: found.endpoint };
    await body(notifications.DELETE("/v2/notifications/devices", { params: { query } }));
  }
  return "off";
}
