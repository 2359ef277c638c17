/** Queries and mutations for series and scheduled publication. */
import { useInfiniteQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed, watchEffect } from "vue";
import { body, events } from "@/api/client";
import { ApiError } from "@/api/errors";
import { uniqueItems } from "@/api/pagination";
import type { components } from "@/api/types/events";
import { t, tOr } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { moderationError } from "@/moderation/errors";
import { canForAllEvents, organizerId } from "@/teams/acting";

type Schemas = components["schemas"];
export type Series = Schemas["SeriesView"];
export type Rule = Schemas["RuleView"];
export type Night = Schemas["NightView"];
export type Effects = Schemas["SeriesEffectsView"];
export type Field = Effects["fields"][number];
export type Change = Partial<Schemas["SeriesChangeInput"]>;

export const seriesParams = (id: string) => ({ path: { series_id: id } });

/** The organization's series, newest first. */
export function useOwnSeries() {
  return useInfiniteQuery({
    key: () => ["events", "series", "own", organizerId.value],
    query: ({ pageParam }) =>
      body(events.GET("/series", { params: { query: { cursor: pageParam || undefined } } })),
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    enabled: () => canForAllEvents("read-events"),
    staleTime: 0,
  });
}

/** Loads every page of the organization's series, for a menu. */
export function useAllOwnSeries() {
  const { data, hasNextPage, isLoading, error, loadNextPage } = useOwnSeries();
  watchEffect(() => {
    if (hasNextPage.value && !isLoading.value && !error.value) void loadNextPage();
  });
  return computed(() => uniqueItems(data.value, ({ seriesId }) => seriesId));
}

/** The published nights of a series. */
export function usePublicSeries(id: () => string) {
  return useQuery({
    key: () => ["events", "series", id()],
    query: () => body(events.GET("/series/{series_id}", { params: seriesParams(id()) })),
  });
}

/** The rule and all upcoming nights of the organization's series. */
export function useSchedule(id: () => string) {
  return useQuery({
    key: () => ["events", "series", id(), "schedule"],
    query: () => body(events.GET("/series/{series_id}/schedule", { params: seriesParams(id()) })),
    staleTime: 0,
  });
}

/** Changes a series, or with `dryRun` only returns what the change would do. */
export function changeSeries(id: string, change: Change, dryRun = false): Promise<Effects> {
  const params = { ...seriesParams(id), query: { dryRun } };
  return body(events.PATCH("/series/{series_id}", { params, body: { retry: false, ...change } }));
}

/** Wraps a request in a mutation that refreshes events afterwards. */
export function useSeriesMutation<Input, Result>(request: (input: Input) => Promise<Result>) {
  const cache = useQueryCache();
  return useMutation({
    mutation: request,
    async onSettled() {
      // An open editor must not reload, so other queries are only marked as stale. This goes first,
      // because it also aborts their requests.
      await cache.invalidateQueries({ key: ["events"] }, false);
      await cache.invalidateQueries({ key: ["events", "series"] }).catch(() => undefined);
    },
  });
}

/** Explains why a request about a series or a publication failed. */
export function errorText(error: unknown): string {
  if (!error) return "";
  const { code = "", field = "" } = error instanceof ApiError ? error : {};
  const own = tOr(`series.error.${code}`, "") || tOr(`series.error.${field}`, "");
  return own || moderationError(error) || rateLimitMessage(error) || t("problem.notSaved");
}
