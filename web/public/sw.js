/*
 * The site's worker: it keeps the app's own files for doors without a network, and shows news that
 * is pushed while the site is closed.
 *
 * Pages come from the network. Where none comes, the kept one stands in, always beside the files that
 * it was built with. Nothing of a person is in here: see `kit/ownStorage.ts`.
 */

// The build writes its own here.
const BUILD = { version: "", files: [] };
// Any page is the whole app; this one names the scripts of what people need at a door.
const SHELL = "/tickets";
const PATIENCE_MS = 3_000;
const CACHE = `app-${BUILD.version}`;

self.addEventListener("install", (event) => {
  event.waitUntil(keepApp());
  // Each version answers the pages of every other one, so there is nothing to wait for.
  void self.skipWaiting();
});

self.addEventListener("activate", (event) => {
  event.waitUntil(Promise.all([forgetOldApps(), self.registration.navigationPreload?.enable()]));
  event.waitUntil(self.clients.claim());
});

self.addEventListener("fetch", (event) => {
  const { pathname, origin } = new URL(event.request.url);
  if (origin !== location.origin || pathname.startsWith("/api/")) return;
  if (event.request.mode === "navigate") event.respondWith(page(event));
  else if (BUILD.files.includes(pathname) || pathname.startsWith("/assets/"))
    event.respondWith(file(event.request));
});

/** Keeps everything that this build consists of; what an earlier one had is not asked for again. */
async function keepApp() {
  const shell = await fetch(SHELL, { cache: "no-store" });
  const named = (await shell.clone().text()).matchAll(/"(\/assets\/[^"]+)"/g);
  // While a deployment is on its way, the next server may have another build.
  if (!shell.ok || [...named].some(([, name]) => !BUILD.files.includes(name))) {
    throw new Error("the page is of another build");
  }
  const cache = await caches.open(CACHE);
  await Promise.all(
    BUILD.files.map(async (name) => {
      const kept = await caches.match(name);
      await (kept ? cache.put(name, kept) : cache.add(name));
    }),
  );
  await cache.put(SHELL, shell);
}

/** Leaves the build before this one: pages that are open still load parts of it. */
async function forgetOldApps() {
  const names = (await caches.keys()).filter((name) => name !== CACHE);
  await Promise.all(names.slice(0, -1).map((name) => caches.delete(name)));
}

async function file(request) {
  return (await caches.match(request, { ignoreVary: true })) ?? fetch(request);
}

/** Returns a page of the network, or the kept one where that fails or takes too long. */
async function page(event) {
  const fresh = Promise.resolve(event.preloadResponse).then((one) => one ?? fetch(event.request));
  event.waitUntil(fresh.catch(() => undefined));
  const shell = await caches.match(SHELL, { cacheName: CACHE, ignoreVary: true });
  if (!shell) return fresh;
  const late = new Promise((resolve) => setTimeout(resolve, PATIENCE_MS));
  const found = await Promise.race([fresh.catch(() => undefined), late]);
  return found && found.status < 500 ? found : shell;
}

self.addEventListener("push", (event) => {
  const news = event.data?.json() ?? {};
  const shown = self.registration.showNotification("EvenToNight", {
    body: news.body,
    tag: news.tag,
    icon: "/icon.svg",
    data: addressOf(news),
  });
  event.waitUntil(shown);
});

self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(open(event.notification.data));
});

/** Returns where to read more; the site adds the reader's language. */
function addressOf({ type, conversationId, eventId }) {
  if (conversationId) return `/chat/${conversationId}`;
  if (type === "order-confirmed") return "/tickets";
  return eventId ? `/events/${eventId}` : "/notifications";
}

/** Shows a page in a window that is there, else in a new one; a door's scanner is left at work. */
async function open(address) {
  const pages = await self.clients.matchAll({ type: "window" });
  const page = pages.find(({ url }) => !url.includes("/verify/"));
  try {
    await page.navigate(address);
    await page.focus();
  } catch {
    await self.clients.openWindow(address);
  }
}
