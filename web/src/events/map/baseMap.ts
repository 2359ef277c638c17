/** Creates a MapLibre map and detects whether its style and tiles load. */
import { LngLatBounds, Map as MapLibreMap, setWorkerUrl, type FitBoundsOptions } from "maplibre-gl";
import workerUrl from "maplibre-gl/dist/maplibre-gl-worker.mjs?url";
import { tileOrigins } from "@/events/map/source";

/** Geographic coordinates in degrees. */
export interface LatLon {
  lat: number;
  lon: number;
}

// Leave space for markers, which are centred on their points, and for the zoom buttons.
const PADDING = { top: 48, bottom: 48, left: 72, right: 112 };
const LOAD_TIMEOUT_MS = 12_000;

// Browsers cache the worker with its Content Security Policy, so new origins need a new URL.
setWorkerUrl(new URL(`${workerUrl}?${new URLSearchParams({ tileOrigins })}`, location.href).href);

/**
 * Creates a map.
 * @param readOnly Disables map gestures, so that they scroll the page instead.
 * @throws {Error} if the browser cannot render the map.
 */
export function createMap(
  container: HTMLElement,
  styleUrl: string,
  readOnly: boolean,
): MapLibreMap {
  const surface = new MapLibreMap({
    container,
    style: styleUrl,
    interactive: !readOnly,
    attributionControl: { compact: false },
    dragRotate: false,
    pitchWithRotate: false,
    touchPitch: false,
    maxZoom: 18,
  });
  surface.touchZoomRotate.disableRotation();
  return surface;
}

/**
 * Resolves when a new map has loaded its first tile, or has been removed.
 *
 * Rejects if the style fails, if all tiles fail, or after a timeout. Missing icons are tolerated.
 */
export function waitForTiles(surface: MapLibreMap): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = () => reject(new Error("the map loaded no tiles"));
    let hasStyle = false;
    surface.on("style.load", () => void (hasStyle = true));
    surface.on("sourcedata", ({ tile }) => tile?.state === "loaded" && resolve());
    surface.on("remove", () => resolve());
    // A repaint leads to the idle event once no more requests are pending.
    surface.on("error", () => (hasStyle ? surface.triggerRepaint() : fail()));
    surface.on("idle", fail);
    // A map in a background tab loads nothing, so the timeout starts with the first frame.
    requestAnimationFrame(() => setTimeout(fail, LOAD_TIMEOUT_MS));
  });
}

/** Fits the map view to the points. Does nothing if there are none. */
export function fitToPoints(
  surface: MapLibreMap,
  points: LatLon[],
  options: FitBoundsOptions,
): void {
  const bounds = new LngLatBounds();
  for (const { lon, lat } of points) bounds.extend([lon, lat]);
  if (!bounds.isEmpty()) surface.fitBounds(bounds, { padding: PADDING, ...options });
}
