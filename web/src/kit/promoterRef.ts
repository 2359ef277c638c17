/** The promoter's `ref` that a visit came with, remembered in memory per organizer (ADR 82). */
import { watch } from "vue";
import { useRoute, useRouter, type LocationQuery } from "vue-router";
import { tabStorage } from "@/kit/storage";

const SIGN_IN_KEY = "authorization-refs";
const refs = new Map<string, string>();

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

  takeRefsAfterSignIn();
  watch(
    [organizerId, () => promoterRefOf(route.query)],
    ([id, ref]) => {
      if (!id || !isOpen()) return;
      if (ref) refs.set(id, ref);
      // An immediate navigation would stop the router from scrolling to the top of the page.
      else if (refs.has(id)) setTimeout(restore, 0, refs.get(id));
    },
    { immediate: true },
  );
}

/** Hands the refs over to the page load that follows a sign-in on Keycloak's page. */
export function keepRefsDuringSignIn(): void {
  if (refs.size) tabStorage.setItem(SIGN_IN_KEY, JSON.stringify([...refs]));
}

function takeRefsAfterSignIn(): void {
  for (const [id, ref] of tabStorage.getJson<[string, string][]>(SIGN_IN_KEY) ?? [])
    refs.set(id, ref);
  tabStorage.removeItem(SIGN_IN_KEY);
}
