/** The location of an artist's page. */

export function artistRoute({ artistId, slug }: { artistId: string; slug?: string }) {
  return { name: "artist", params: { id: slug ?? artistId } };
}
