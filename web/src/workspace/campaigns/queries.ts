/** Reads and changes the organizer's campaigns. */
import { useInfiniteQuery, useQuery, useQueryCache } from "@pinia/colada";
import { body, notifications } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/notifications";
import { language, t, tOr } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { moderationError } from "@/moderation/errors";
import { organizerId } from "@/teams/acting";

export type Campaign = components["schemas"]["CampaignView"];
export type CampaignInput = components["schemas"]["CampaignInput"];
export type Setup = components["schemas"]["CampaignSetup"];

const key = (...parts: (string | number)[]) => ["campaigns", organizerId.value, ...parts];

export function campaignPath(id: string) {
  return { path: { campaign_id: id } };
}

export function useCampaigns() {
  return useInfiniteQuery({
    key: () => key("list"),
    query: ({ pageParam }) => {
      const query = { cursor: pageParam || undefined };
      return body(notifications.GET("/campaigns", { params: { query } }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

export function useCampaign(id: string) {
  return useQuery({
    key: () => key("campaign", id),
    query: () => body(notifications.GET("/campaigns/{campaign_id}", { params: campaignPath(id) })),
    staleTime: 0,
  });
}

export function useSetup() {
  return useQuery({
    key: () => key("setup"),
    query: () => body(notifications.GET("/campaigns/setup")),
    staleTime: 0,
  });
}

export function usePreview(campaign: () => Campaign) {
  return useQuery({
    key: () => key("preview", campaign().id, campaign().version, language.value),
    query: () => {
      const params = { ...campaignPath(campaign().id), query: { language: language.value } };
      return body(notifications.GET("/campaigns/{campaign_id}/preview", { params }));
    },
    staleTime: 0,
  });
}

/** Returns a function that reloads the campaigns. It never fails. */
export function useRefresh(): () => Promise<unknown> {
  const cache = useQueryCache();
  return () => cache.invalidateQueries({ key: key() }).catch(() => undefined);
}

export function createCampaign(input: CampaignInput): Promise<Campaign> {
  return body(notifications.POST("/campaigns", { body: input }));
}

/** Returns a campaign's editable fields, without the events that it can no longer show. */
export function toInput({ subject, text, segment, eventIds }: Campaign, setup: Setup) {
  const available = eventIds.filter((id) => setup.events.some((event) => event.id === id));
  return { subject, text, segment, eventIds: available };
}

/** Explains why the server rejected a request about a campaign. */
export function errorText(error: unknown): string {
  const fallback = rateLimitMessage(error) || t("problem.generic");
  if (!(error instanceof ApiError)) return fallback;
  if (error.status === 0) return t("problem.offlineRetry");
  if (error.field === "sendAt") return t("campaigns.invalidTime");
  return moderationError(error) || tOr(`campaigns.error.${error.code}`, fallback);
}
