/*
 * Service worker that caches the app for offline use and shows push notifications.
 *
 * Pages are served network-first and fall back to the cached app shell, which is stored with the
 * assets of the same build. Personal data is never cached here: see `kit/userStorage.ts`.
 */

// build/worker.ts replaces the next line with the build's version and file list.
const BUILD = { version: "", files: [] };
// services/frontend replaces the next line, so that a change of the branding installs a new worker.
const BRANDING = { name: "", version: "", files: [] };
const FILES = [...BUILD.files, ...BRANDING.files];
// Any page can serve as the app shell. This one preloads the scripts that show tickets.
const SHELL = "/tickets";
const NETWORK_TIMEOUT_MS = 3_000;
const CACHE = `app-${BUILD.version}-${BRANDING.version}`;
// The notification types that open the tickets page.
const TICKET_TYPES = [
  "order-confirmed",
  "ticket-reissued",
  "waiting-list-updated",
  "resale-updated",
  "ticket-received",
  "received-ticket-reissued",
  "received-ticket-revoked",
  "transfer-accepted",
  "transfer-expired",
];

self.addEventListener("install", (event) => {
  event.waitUntil(precache());
  // Activate immediately, because any worker version can serve pages of any other version.
  void self.skipWaiting();
});

self.addEventListener("activate", (event) => {
  // Earlier workers enabled navigation preload. If it fails, Firefox ignores the worker's response.
  event.waitUntil(Promise.all([deleteOldCaches(), self.registration.navigationPreload?.disable()]));
  event.waitUntil(self.clients.claim());
});

self.addEventListener("fetch", (event) => {
  const { pathname, origin } = new URL(event.request.url);
  if (origin !== location.origin || pathname.startsWith("/api/")) return;
  if (event.request.mode === "navigate") event.respondWith(servePage(event));
  else if (FILES.includes(pathname) || pathname.startsWith("/assets/"))
    event.respondWith(serveAsset(event.request));
});

/** Caches the app shell and assets of this build, reusing assets cached by earlier builds. */
async function precache() {
  const shell = await fetch(SHELL, { cache: "no-store" });
  const html = await shell.clone().text();
  const referencedAssets = html.matchAll(/"(\/assets\/[^"]+)"/g);
  // During a rollout, the app shell may come from a replica that runs a different build.
  if (!shell.ok || [...referencedAssets].some(([, name]) => !FILES.includes(name))) {
    throw new Error("the app shell belongs to a different build");
  }
  if (!html.includes(BRANDING.version)) throw new Error("the app shell has a different branding");
  const cache = await caches.open(CACHE);
  await Promise.all(
    FILES.map(async (name) => {
      const cached = await caches.match(name);
      await (cached ? cache.put(name, cached) : cache.add(name));
    }),
  );
  await cache.put(SHELL, shell);
}

/** Deletes the caches of old builds, except the previous build, which open tabs may still need. */
async function deleteOldCaches() {
  const names = (await caches.keys()).filter((name) => name !== CACHE);
  await Promise.all(names.slice(0, -1).map((name) => caches.delete(name)));
}

async function serveAsset(request) {
  return (await fromCache(request)) ?? fetch(request);
}

/** Returns a cached response. A damaged or denied cache must not take the online site down. */
function fromCache(request, options = {}) {
  return caches.match(request, { ignoreVary: true, ...options }).catch(() => undefined);
}

/**
 * Fetches a page, falling back to the cached app shell on a network error, 5xx status or timeout.
 */
async function servePage(event) {
  const networkResponse = fetch(event.request);
  event.waitUntil(networkResponse.catch(() => undefined));
  const shell = await fromCache(SHELL, { cacheName: CACHE });
  if (!shell) return networkResponse;
  const timeout = new Promise((resolve) => setTimeout(resolve, NETWORK_TIMEOUT_MS));
  const response = await Promise.race([networkResponse.catch(() => undefined), timeout]);
  return response && response.status < 500 ? response : shell;
}

self.addEventListener("push", (event) => {
  const payload = event.data?.json() ?? {};
  const shown = self.registration.showNotification(payload.title ?? BRANDING.name, {
    body: payload.body,
    tag: payload.tag,
    icon: "/icon.svg",
    data: notificationUrl(payload),
  });
  event.waitUntil(shown);
});

self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(openUrl(event.notification.data));
});

/** Returns the path that a notification opens. The app adds the language prefix. */
function notificationUrl({ type, conversationId, eventId }) {
  if (conversationId) return `/chat/${conversationId}`;
  if (type === "waiting-list-offer") return `/events/${eventId}/tickets`;
  if (type === "new_event" && eventId) return `/events/${eventId}?source=follow`;
  if (TICKET_TYPES.includes(type)) return "/tickets";
  if (type === "organizer-message") return "/notifications";
  return eventId ? `/events/${eventId}` : "/notifications";
}

/** Opens a URL in an existing window, or else in a new one. Check-in windows are never reused. */
async function openUrl(url) {
  const pages = await self.clients.matchAll({ type: "window" });
  const page = pages.find(({ url }) => !/\/verify\/|\/\w\w\/door$/.test(new URL(url).pathname));
  try {
    await page.navigate(url);
    await page.focus();
  } catch {
    await self.clients.openWindow(url);
  }
}
