/** The configured map tile source, which services/frontend writes into a meta tag. */
const meta = document.querySelector<HTMLMetaElement>('meta[name="map"]');

/** The tile URL template, or an empty string to show only the bundled coastlines. */
export const tileUrl = meta?.content ?? "";
export const attribution = meta?.dataset.attribution ?? "";
