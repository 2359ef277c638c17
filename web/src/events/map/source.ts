/** The configured map styles, which services/frontend writes into a meta tag. */
import { ref } from "vue";

const meta = document.querySelector<HTMLMetaElement>('meta[name="map"]');

/** The URL of the MapLibre style for each theme. Both are empty if no map is configured. */
export const styleUrls = {
  light: meta?.content ?? "",
  dark: meta?.dataset.dark || (meta?.content ?? ""),
};

/** The tile origins that the Content Security Policy allows, separated by spaces. */
export const tileOrigins = meta?.dataset.origins ?? "";

/** Whether to show maps. It is false without a style, and after a map has failed to load. */
export const mapAvailable = ref(styleUrls.light !== "");

addEventListener("online", () => (mapAvailable.value = styleUrls.light !== ""));
