/** Creates the themed MapLibre base map from bundled coastlines or from raster tiles. */
import type { Feature } from "geojson";
import {
  LngLatBounds,
  Map as MapLibreMap,
  setWorkerUrl,
  type FitBoundsOptions,
  type GeoJSONSource,
  type LayerSpecification,
} from "maplibre-gl";
import workerUrl from "maplibre-gl/dist/maplibre-gl-worker.mjs?url";
import { cellsOf, loadCell } from "@/events/map/coasts";
import { tileUrl } from "@/events/map/source";

/** Geographic coordinates in degrees. */
export interface LatLon {
  lat: number;
  lon: number;
}

const COASTS = "coasts";
const TILES = "tiles";
/** The layer, paint property and CSS variable of each map colour. */
const COLOURS = [
  ["sea", "background-color", "--sunken"],
  ["land", "fill-color", "--raised"],
  ["coast", "line-color", "--edge"],
] as const;
// Leave space for markers, which are centred on their points, and for the zoom buttons.
const PADDING = { top: 48, bottom: 48, left: 72, right: 112 };
const NARROW_WIDTH_PX = 480;
const LAYERS: LayerSpecification[] = [
  { id: "sea", type: "background" },
  {
    id: "land",
    type: "fill",
    source: COASTS,
    filter: ["==", ["geometry-type"], "Polygon"],
    // Anti-aliasing would show seams between cells.
    paint: { "fill-antialias": false },
  },
  { id: "coast", type: "line", source: COASTS, filter: ["==", ["geometry-type"], "LineString"] },
];

setWorkerUrl(new URL(workerUrl, location.href).href);

/**
 * Creates a map in the colours of the current theme.
 * @param readOnly Disables map gestures, so that they scroll the page instead.
 * @param onRendered Called when the initial view is fully rendered.
 * @throws {Error} if the browser cannot render the map.
 */
export function createMap(
  container: HTMLElement,
  readOnly: boolean,
  onRendered: () => void,
): MapLibreMap {
  const surface = new MapLibreMap({
    container,
    style: {
      version: 8,
      sources: {
        [COASTS]: { type: "geojson", data: { type: "FeatureCollection", features: [] } },
        ...(tileUrl && { [TILES]: { type: "raster" as const, tiles: [tileUrl], tileSize: 256 } }),
      },
      layers: [
        ...LAYERS.map((layer) => withThemeColour(layer, container)),
        ...(tileUrl ? [{ id: TILES, type: "raster" as const, source: TILES }] : []),
      ],
    },
    interactive: !readOnly,
    attributionControl: false,
    dragRotate: false,
    pitchWithRotate: false,
    touchPitch: false,
    // Stop zooming out at about one continent. Each further level loads four times as many cells.
    minZoom: container.clientWidth < NARROW_WIDTH_PX ? 1.5 : 3,
    maxZoom: tileUrl ? 18 : 12,
  });
  surface.touchZoomRotate.disableRotation();
  surface.on("load", async () => {
    applyTheme(surface);
    if (!tileUrl) await loadVisibleCoasts(surface).catch(() => undefined);
    surface.once("idle", onRendered);
    surface.triggerRepaint();
  });
  return surface;
}

/** Sets a layer's initial theme colour. Otherwise the layer is black until the map has loaded. */
function withThemeColour(layer: LayerSpecification, element: HTMLElement): LayerSpecification {
  const entries = COLOURS.filter(([id]) => id === layer.id).map(([, property, token]) => [
    property,
    colour(element, token),
  ]);
  return { ...layer, paint: { ...layer.paint, ...Object.fromEntries(entries) } };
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

/** Applies the current theme's colours to the map. */
export function applyTheme(surface: MapLibreMap): void {
  const element = surface.getContainer();
  for (const [layer, property, token] of COLOURS) {
    surface.setPaintProperty(layer, property, colour(element, token));
  }
  const [red = 0] = rgb(element, "--ground");
  // Dim the tiles in the dark theme, because they are designed for a light background.
  if (tileUrl) surface.setPaintProperty(TILES, "raster-brightness-max", red < 128 ? 0.65 : 1);
}

function colour(element: HTMLElement, token: string): string {
  return `rgb(${rgb(element, token).join(", ")})`;
}

/**
 * Resolves a CSS colour variable to RGB, because MapLibre cannot parse the theme's colour format.
 */
function rgb(element: HTMLElement, token: string): number[] {
  element.style.color = `var(${token})`;
  const context = new OffscreenCanvas(1, 1).getContext("2d");
  if (!context) return [];
  context.fillStyle = getComputedStyle(element).color;
  context.fillRect(0, 0, 1, 1);
  return [...context.getImageData(0, 0, 1, 1).data.subarray(0, 3)];
}

/** Loads the coastlines of the visible area, now and whenever the map moves. */
async function loadVisibleCoasts(surface: MapLibreMap): Promise<void> {
  const requestedCells = new Set<string>();
  const features: Feature[] = [];
  async function load(): Promise<void> {
    const bounds = surface.getBounds();
    const area = {
      west: bounds.getWest(),
      south: bounds.getSouth(),
      east: bounds.getEast(),
      north: bounds.getNorth(),
    };
    const names = cellsOf(area).filter((name) => !requestedCells.has(name));
    if (!names.length) return;
    for (const name of names) requestedCells.add(name);
    features.push(...(await Promise.all(names.map(loadCell))).flat());
    surface.getSource<GeoJSONSource>(COASTS)?.setData({ type: "FeatureCollection", features });
  }
  surface.on("moveend", load);
  await load();
}
