/** The promo code, the promoter's `ref` and the source. The URL carries them through a purchase. */
import { computed } from "vue";
import { useRoute, type LocationQuery } from "vue-router";
import { promoterRefOf } from "@/kit/promoterRef";
import { saleSourceOf, type SaleSource } from "@/kit/saleSource";
import type { Order } from "@/ticketing/types";

export type Promotion = { code?: string; ref?: string } & SaleSource;

export const MAX_CODE_LENGTH = 40;

/** Returns the promotion in a URL's query. A malformed `ref` is omitted. */
export function promotionOf(query: LocationQuery): Promotion {
  const first = (name: string) => [query[name]].flat()[0]?.trim() ?? "";
  const code = first("code").toUpperCase().slice(0, MAX_CODE_LENGTH);
  const ref = promoterRefOf(query);
  return {
    ...(code ? { code } : {}),
    ...(ref ? { ref } : {}),
    ...saleSourceOf(query),
  };
}

/** Returns the promotion that an order was placed with, so that a new attempt keeps it. */
export function promotionOfOrder({ promoCode, ref, source, campaignId }: Order): Promotion {
  return promotionOf({ code: promoCode ?? "", ref: ref ?? "", source, campaign: campaignId ?? "" });
}

/** Returns the current page's promotion, to be used as the query of links within the purchase. */
export function usePromotion() {
  const route = useRoute();
  return computed(() => promotionOf(route.query));
}

/** Returns the code that a page passes on to its events. An event's code may be only its own. */
export function usePassedOnCode() {
  const route = useRoute();
  return computed(() => (route.name === "event" ? undefined : promotionOf(route.query).code));
}

/** Returns the URL of an event's checkout. `site` is the origin with the language prefix. */
export function checkoutUrl(
  site: string,
  eventId: string,
  promotion: Promotion,
  query: Record<string, string> = {},
): string {
  const url = new URL(`${site}/events/${eventId}/tickets`);
  url.search = new URLSearchParams(query).toString();
  for (const name of ["code", "ref", "source", "campaign"] as const) {
    if (promotion[name]) url.searchParams.set(name, promotion[name]);
  }
  return url.href;
}
