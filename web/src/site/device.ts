/** The app on somebody's device: its worker, the tickets that it keeps there, and new versions. */
import { watch } from "vue";
import { useRouter } from "vue-router";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { changesTickets, usePushes, type Push } from "@/notifications/live";
import { pageOf } from "@/router";
import { isOrganization, userId } from "@/users/session";

const WORKER = "/sw.js";

/** Makes the app work without a network for whoever is signed in, once the page is at rest. */
export function useDevice(): void {
  watch(
    userId,
    (id) => {
      if (id) requestIdle(() => void keep().catch(() => undefined));
    },
    { immediate: true },
  );
  usePushes((push) => changesTickets(push) && renew(push).catch(() => undefined));
  if ("serviceWorker" in navigator) useNewVersions(navigator.serviceWorker);
}

async function keep(): Promise<void> {
  // The files of a development server are others with each change.
  if (import.meta.env.PROD) await navigator.serviceWorker?.register(WORKER);
  // They sell tickets, and go through the door without.
  if (isOrganization.value) return;
  const { keepTickets } = await import("@/ticketing/tickets/kept");
  await keepTickets();
}

async function renew({ data }: Push): Promise<void> {
  const { keepTickets, renewTickets } = await import("@/ticketing/tickets/kept");
  if (data.type === "order-confirmed") await keepTickets();
  else await renewTickets(String(data.metadata?.eventId));
}

/** Says that there is a new version, and takes it with the next page: nothing typed is lost. */
function useNewVersions(workers: ServiceWorkerContainer): void {
  let isControlled = workers.controller !== null;
  let isOld = false;

  workers.addEventListener("controllerchange", () => {
    if (isControlled) tell(t("site.newVersion"));
    isOld = isControlled;
    isControlled = true;
  });
  document.addEventListener("visibilitychange", async () => {
    if (document.hidden) return;
    const worker = await workers.getRegistration();
    await worker?.update().catch(() => undefined);
  });
  useRouter().beforeEach((to, from) => {
    if (!isOld || pageOf(to) === pageOf(from)) return;
    // On the way back, the address is the new one already.
    if (location.href === new URL(to.fullPath, location.origin).href) location.reload();
    else location.assign(to.fullPath);
    // The router must do nothing more on this page.
    return new Promise(() => undefined);
  });
}

function requestIdle(call: () => void): void {
  // Safari has no such thing.
  if ("requestIdleCallback" in window) requestIdleCallback(call);
  else setTimeout(call, 1_000);
}
