/** The promo code and the promoter's `ref`. Only the URL carries them from page to page. */
import { computed } from "vue";
import { useRoute, type LocationQuery } from "vue-router";

export type Promotion = { code?: string; ref?: string };

export const MAX_CODE_LENGTH = 40;

/** Returns the promotion in a URL's query. A malformed `ref` is omitted. */
export function promotionOf(query: LocationQuery): Promotion {
  const first = (name: string) => [query[name]].flat()[0]?.trim() ?? "";
  const code = first("code").toUpperCase().slice(0, MAX_CODE_LENGTH);
  const ref = first("ref");
  return { ...(code ? { code } : {}), ...(/^[\w-]{1,40}$/.test(ref) ? { ref } : {}) };
}

/** Returns the current page's promotion, to be used as the query of links within the purchase. */
export function usePromotion() {
  const route = useRoute();
  return computed(() => promotionOf(route.query));
}

/** Returns the URL of an event's checkout. `site` is the origin with the language prefix. */
export function checkoutUrl(site: string, eventId: string, { code, ref }: Promotion): string {
  const url = new URL(`${site}/events/${eventId}/tickets`);
  if (code) url.searchParams.set("code", code);
  if (ref) url.searchParams.set("ref", ref);
  return url.href;
}
