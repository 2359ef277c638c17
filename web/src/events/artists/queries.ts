/** Queries and mutations for artists and their follows. */
import { useInfiniteQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { body, events } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/events";
import { showSaveError } from "@/moderation/errors";
import { organizerId } from "@/teams/acting";
import { userId } from "@/users/session";

export type Artist = components["schemas"]["ArtistView"];
export type ArtistTexts = Required<components["schemas"]["ArtistInput"]>;
type ArtistDetails = components["schemas"]["ArtistDetailsView"];

const MAX_NAME = 100;
const EVENTS_PER_PAGE = 8;

const pathOf = (id: string) => ({ path: { artist_id: id } });

export function artistKey(idOrSlug: string): string[] {
  return ["artists", "page", userId.value, idOrSlug];
}

export function useArtist(idOrSlug: string) {
  return useQuery({
    key: () => artistKey(idOrSlug),
    query: () => body(events.GET("/artists/{artist_id}", { params: pathOf(idOrSlug) })),
  });
}

export function useArtistEvents(artistId: string, period: "upcoming" | "past") {
  return useInfiniteQuery({
    key: ["artists", "events", artistId, period],
    query: ({ pageParam }) => {
      const query = { period, limit: EVENTS_PER_PAGE, cursor: pageParam || undefined };
      const params = { ...pathOf(artistId), query };
      return body(events.GET("/artists/{artist_id}/events", { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
  });
}

/** Searches artists by name. Previous results remain while new ones load. */
export function useArtistSearch(text: () => string, limit: number) {
  return useQuery({
    key: () => ["artists", "search", organizerId.value, limit, text()],
    query: async ({ signal }): Promise<Artist[]> => {
      const name = text().trim().slice(0, MAX_NAME);
      if (!name) return [];
      return (await body(events.GET("/artists", { params: { query: { name, limit } }, signal })))
        .items;
    },
    placeholderData: (previous) => previous,
    staleTime: 0,
  });
}

export function useFollowedArtists() {
  return useInfiniteQuery({
    key: () => ["artists", "followed", userId.value],
    query: ({ pageParam }) => {
      const query = { cursor: pageParam || undefined };
      return body(events.GET("/artists/followed", { params: { query } }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

export function createArtist(texts: ArtistTexts): Promise<Artist> {
  return body(events.POST("/artists", { body: texts }));
}

export async function updateArtist(artistId: string, texts: ArtistTexts): Promise<void> {
  await body(events.PUT("/artists/{artist_id}", { params: pathOf(artistId), body: texts }));
}

/** Returns a mutation that follows or unfollows an artist, and updates its page optimistically. */
export function useArtistFollow() {
  const cache = useQueryCache();
  return useMutation({
    mutation: ({ artist, isFollowed }: { artist: Artist; isFollowed: boolean }) => {
      const send = isFollowed ? events.PUT : events.DELETE;
      return body(send("/artists/{artist_id}/follow", { params: pathOf(artist.artistId) }));
    },
    onMutate: ({ artist, isFollowed }) => {
      const key = artistKey(artist.slug);
      const page = cache.getQueryData<ArtistDetails>(key);
      if (!page || page.isFollowed === isFollowed) return;
      cache.cancelQueries({ key });
      const followerCount = page.followerCount + (isFollowed ? 1 : -1);
      cache.setQueryData(key, { ...page, isFollowed, followerCount });
    },
    onError: (error) => {
      const isFull = error instanceof ApiError && error.code === "follow-limit";
      showSaveError(error, isFull ? "artists.followLimit" : "problem.notSaved");
    },
    // The refetch also rolls back a failed change.
    onSettled: () => {
      for (const key of [
        ["artists", "page"],
        ["artists", "followed"],
        ["events", "feed"],
      ])
        void cache.invalidateQueries({ key }).catch(() => undefined);
    },
  });
}
