/** Requests that search, correct and merge any artist. */
import { useAdminList, type ItemOf } from "@/admin/queries";
import { body, events } from "@/api/client";
import type { ArtistTexts } from "@/events/artists/queries";

export type AdminArtist = ItemOf<typeof useAdminArtists>;

export function useAdminArtists(name: () => string) {
  return useAdminList(
    "artists",
    () => ({ name: name() }),
    (query) => body(events.GET("/admin/artists", { params: { query } })),
  );
}

export async function correctArtist(artistId: string, texts: ArtistTexts): Promise<void> {
  const params = { path: { artist_id: artistId } };
  await body(events.PUT("/admin/artists/{artist_id}", { params, body: texts }));
}

export async function mergeArtist(duplicateId: string, targetId: string): Promise<void> {
  const params = { path: { artist_id: duplicateId } };
  await body(events.POST("/admin/artists/{artist_id}/merge", { params, body: { targetId } }));
}
