/** The promoter's `ref` that a visit came with, remembered per organizer by the open tabs (ADR 82). */
import { reactive, watch } from "vue";
import { useRoute, useRouter, type LocationQuery } from "vue-router";
import { tabStorage } from "@/kit/storage";
import { openTabChannel } from "@/kit/tabs";

type Refs = [organizerId: string, ref: string][];

const STORAGE_KEY = "promoter-refs";
const refs = reactive(new Map(tabStorage.getJson<Refs>(STORAGE_KEY)));
const channel = openTabChannel(STORAGE_KEY);

watch(refs, () => tabStorage.setItem(STORAGE_KEY, JSON.stringify([...refs])), { flush: "sync" });
// A link that opens in a new tab gets no copy of the session storage, so the tab asks the others.
channel.onmessage = ({ data }: MessageEvent<Refs | "request">) => {
  if (data === "request") channel.postMessage([...refs]);
  else for (const [id, ref] of data) if (!refs.has(id)) refs.set(id, ref);
};
channel.postMessage("request");

/** Returns the `ref` in a query, unless it is malformed. */
export function promoterRefOf(query: LocationQuery): string | undefined {
  const ref = [query.ref].flat()[0]?.trim() ?? "";
  return /^[\w-]{1,40}$/.test(ref) ? ref : undefined;
}

/**
 * Remembers the `ref` of an organizer's page, or puts the remembered one back into its URL.
 *
 * @param organizerId Returns nothing while the page is loading or redirecting.
 */
export function useRememberedRef(organizerId: () => string | undefined): void {
  const route = useRoute();
  const router = useRouter();
  const { name, params } = route;
  // The route changes before the page is unmounted, and the next page may be another organizer's.
  const isOpen = () => route.name === name && route.params.id === params.id;

  function restore(ref: string): void {
    if (isOpen() && !promoterRefOf(route.query))
      void router.replace({ query: { ...route.query, ref }, hash: route.hash });
  }

  watch(
    [organizerId, () => promoterRefOf(route.query), () => refs.get(organizerId() ?? "")],
    ([id, ref, remembered]) => {
      if (!id || !isOpen()) return;
      if (ref) refs.set(id, ref);
      // The organizer's own email starts a new visit, even in a tab that has stayed open.
      else if (route.query.source === "campaign") refs.delete(id);
      // An immediate navigation would stop the router from scrolling to the top of the page.
      else if (remembered) setTimeout(restore, 0, remembered);
    },
    { immediate: true },
  );
}
