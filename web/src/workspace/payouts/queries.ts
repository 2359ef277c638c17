/** Queries for the signed-in organizer's seller details, balance and settlements. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/ticketing";
import { can, organizerId } from "@/teams/acting";
import { openLink, PREFER_LINK } from "@/site/downloads";

export type Seller = components["schemas"]["SellerView"];
export type SellerDetails = NonNullable<Seller["details"]>;
export type Settlement = components["schemas"]["SettlementView"];

const PAGE_SIZE = 25;

function organization() {
  return { path: { user_id: organizerId.value } };
}

export function usePaymentSettings() {
  return useQuery({
    key: ["ticketing", "payment settings"],
    query: () => body(ticketing.GET("/payment-settings")),
  });
}

export function sellerKey() {
  return ["ticketing", "seller", organizerId.value];
}

/** Queries the seller. It is refetched on focus, because onboarding may end in another tab. */
export function useSeller(enabled: () => boolean = () => true) {
  return useQuery({
    key: sellerKey,
    query: () => body(ticketing.GET("/organizations/{user_id}/seller", { params: organization() })),
    enabled,
    staleTime: 0,
  });
}

export function updateSeller(details: SellerDetails): Promise<Seller> {
  const options = { params: organization(), body: details };
  return body(ticketing.PUT("/organizations/{user_id}/seller", options));
}

export function requestVerification(): Promise<Seller> {
  const options = { params: organization() };
  return body(ticketing.POST("/organizations/{user_id}/seller/verification", options));
}

/** Returns the URL of the payment provider's onboarding page. */
export async function startOnboarding(returnUrl: string): Promise<string> {
  const options = { params: organization(), body: { returnUrl } };
  return (await body(ticketing.POST("/organizations/{user_id}/seller/onboarding", options))).url;
}

/** Returns a single-use URL that signs the organizer in to the payment provider's dashboard. */
export async function createDashboardLink(): Promise<string> {
  const path = "/organizations/{user_id}/seller/dashboard-link";
  return (await body(ticketing.POST(path, { params: organization() }))).url;
}

export function useBalance() {
  return useQuery({
    key: () => ["ticketing", "balance", organizerId.value],
    query: () =>
      body(ticketing.GET("/organizations/{user_id}/balance", { params: organization() })),
    staleTime: 0,
  });
}

export function useSettlements() {
  return useInfiniteQuery({
    key: () => ["ticketing", "settlements", organizerId.value],
    query: ({ pageParam }) => {
      const query = { limit: PAGE_SIZE, cursor: pageParam || undefined };
      const params = { ...organization(), query };
      return body(ticketing.GET("/organizations/{user_id}/settlements", { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

/** Queries an event's settlement, which is `null` until the first paid order is booked. */
export function useSettlement(eventId: string) {
  return useQuery({
    key: ["ticketing", "settlement", eventId],
    query: async (): Promise<Settlement | null> => {
      const params = { path: { event_id: eventId } };
      try {
        return await body(ticketing.GET("/events/{event_id}/settlement", { params }));
      } catch (error) {
        if (error instanceof ApiError && error.status === 404) return null;
        throw error;
      }
    },
    enabled: () => can("read-finances"),
    staleTime: 0,
  });
}

/** Queries what the promoters of an event with a settlement have earned. */
export function useCommissions(eventId: string) {
  const params = { path: { event_id: eventId } };
  return useQuery({
    key: ["ticketing", "commissions", eventId],
    query: () => body(ticketing.GET("/events/{event_id}/settlement/commissions", { params })),
    staleTime: 0,
  });
}

export function downloadStatement(eventId: string, format: "pdf" | "csv"): Promise<boolean> {
  const params = { path: { event_id: eventId } };
  const path = `/events/{event_id}/settlement/${format}` as const;
  const request = ticketing.GET(path, { params, headers: PREFER_LINK });
  return openLink(request);
}
