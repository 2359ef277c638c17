/** Manages this device's Web Push subscription. */
import { body, notifications } from "@/api/client";
import { language } from "@/kit/language";
import { deviceStorage } from "@/kit/storage";
import { onDeliberateSignOut, userId } from "@/users/session";

// Stores which user enabled push, because the browser's subscription is not tied to a user.
const SUBSCRIBER_KEY = "pushed-to";

export type DeviceState = "on" | "off" | "denied" | "impossible";

/** Returns whether Web Push is on, off, denied by the user or unsupported (`impossible`). */
export async function deviceState(): Promise<DeviceState> {
  if (!("serviceWorker" in navigator && "PushManager" in window && "Notification" in window)) {
    return "impossible";
  }
  if (Notification.permission === "denied") return "denied";
  const isSubscriber = deviceStorage.getItem(SUBSCRIBER_KEY) === userId.value;
  return isSubscriber && (await getSubscription()) ? "on" : "off";
}

async function getSubscription(): Promise<PushSubscription | null> {
  const worker = await navigator.serviceWorker.getRegistration().catch(() => undefined);
  return (await worker?.pushManager.getSubscription()) ?? null;
}

/** Requests the notification permission and subscribes this device to Web Push. */
export async function enableWebPush(): Promise<DeviceState> {
  if ((await Notification.requestPermission()) !== "granted") return deviceState();
  await subscribe();
  deviceStorage.setItem(SUBSCRIBER_KEY, userId.value);
  return "on";
}

async function subscribe(): Promise<void> {
  await navigator.serviceWorker.register("/sw.js");
  const { pushManager } = await navigator.serviceWorker.ready;
  const { publicKey } = await body(notifications.GET("/v2/notifications/devices/key"));
  const existing = await pushManager.getSubscription();
  // A subscription is bound to one key of the server, which is replaced after a leak.
  if (existing && !hasKey(existing, publicKey)) await existing.unsubscribe();
  const subscription = await pushManager.subscribe({
    userVisibleOnly: true,
    applicationServerKey: publicKey,
  });
  await registerSubscription(subscription);
}

function hasKey(subscription: PushSubscription, publicKey: string): boolean {
  const key = subscription.options.applicationServerKey;
  const expected = atob(publicKey.replaceAll("-", "+").replaceAll("_", "/"));
  return !key || String.fromCharCode(...new Uint8Array(key)) === expected;
}

/** Re-registers the subscription when the user who enabled Web Push signs in again. */
export async function resumeWebPush(): Promise<void> {
  if (deviceStorage.getItem(SUBSCRIBER_KEY) !== userId.value) return;
  if (Notification.permission === "granted") await subscribe();
}

/** Closes visible notifications and unsubscribes locally, in case the user signed out offline. */
async function clearDevice(): Promise<void> {
  const worker = await navigator.serviceWorker.getRegistration();
  for (const notification of (await worker?.getNotifications()) ?? []) notification.close();
  await (await getSubscription())?.unsubscribe();
}

onDeliberateSignOut(
  () => deviceStorage.getItem(SUBSCRIBER_KEY) && clearDevice().catch(() => undefined),
);

async function registerSubscription(subscription: PushSubscription): Promise<void> {
  const { endpoint = "", keys } = subscription.toJSON();
  const device = {
    endpoint,
    keys: { p256dh: keys?.p256dh ?? "", auth: keys?.auth ?? "" },
    language: language.value,
  };
  await body(notifications.PUT("/v2/notifications/devices", { body: device }));
}

/** Unsubscribes this device from Web Push. */
export async function disableWebPush(): Promise<DeviceState> {
  deviceStorage.removeItem(SUBSCRIBER_KEY);
  const subscription = await getSubscription();
  if (subscription) {
    await subscription.unsubscribe();
    const query = { endpoint: subscription.endpoint };
    await body(notifications.DELETE("/v2/notifications/devices", { params: { query } }));
  }
  return "off";
}
