/** Whose tiles the map shows, as whoever runs the site has it; see `MapSource` in services/frontend. */
const meta = document.querySelector<HTMLMetaElement>('meta[name="map"]');

/** Address of a tile, an empty text for a map of coasts alone. */
export const tiles = meta?.content ?? "";
export const attribution = meta?.dataset.attribution ?? "";
