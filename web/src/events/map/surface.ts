/** What lies below the markers: coasts of our own, or somebody's tiles, in the page's colours. */
import type { Feature } from "geojson";
import {
  LngLatBounds,
  Map as Surface,
  setWorkerUrl,
  type FitBoundsOptions,
  type GeoJSONSource,
  type LayerSpecification,
} from "maplibre-gl";
import workerUrl from "maplibre-gl/dist/maplibre-gl-worker.mjs?url";
import { cellsOf, coastsOf } from "@/events/map/coasts";
import { tiles } from "@/events/map/source";

/** A place on earth, in degrees. */
export interface LatLon {
  lat: number;
  lon: number;
}

const COASTS = "coasts";
const TILES = "tiles";
/** Which colour of the page is what on the map. */
const COLOURS = [
  ["sea", "background-color", "--sunken"],
  ["land", "fill-color", "--raised"],
  ["coast", "line-color", "--edge"],
] as const;
// Markers stand on their places' middle, and the buttons on the right stay free.
const PADDING = { top: 48, bottom: 48, left: 72, right: 112 };
const NARROW = 480;
const LAYERS: LayerSpecification[] = [
  { id: "sea", type: "background" },
  {
    id: "land",
    type: "fill",
    source: COASTS,
    filter: ["==", ["geometry-type"], "Polygon"],
    // Where cells meet, soft edges would show as lines.
    paint: { "fill-antialias": false },
  },
  { id: "coast", type: "line", source: COASTS, filter: ["==", ["geometry-type"], "LineString"] },
];

setWorkerUrl(new URL(workerUrl, location.href).href);

/**
 * Draws a map that follows the page's theme.
 * @param isStill it only shows, and lets the page scroll.
 * @param whenDrawn called once everything that is seen is there.
 * @throws {Error} where the browser cannot draw one.
 */
export function draw(container: HTMLElement, isStill: boolean, whenDrawn: () => void): Surface {
  const surface = new Surface({
    container,
    style: {
      version: 8,
      sources: {
        [COASTS]: { type: "geojson", data: { type: "FeatureCollection", features: [] } },
        ...(tiles && { [TILES]: { type: "raster" as const, tiles: [tiles], tileSize: 256 } }),
      },
      layers: [
        ...LAYERS.map((layer) => coloured(layer, container)),
        ...(tiles ? [{ id: TILES, type: "raster" as const, source: TILES }] : []),
      ],
    },
    interactive: !isStill,
    attributionControl: false,
    dragRotate: false,
    pitchWithRotate: false,
    touchPitch: false,
    // As far out as shows a continent; each step beyond loads four times the coasts.
    minZoom: container.clientWidth < NARROW ? 1.5 : 3,
    maxZoom: tiles ? 18 : 12,
  });
  surface.touchZoomRotate.disableRotation();
  surface.on("load", async () => {
    paint(surface);
    if (!tiles) await followCoasts(surface).catch(() => undefined);
    surface.once("idle", whenDrawn);
    surface.triggerRepaint();
  });
  return surface;
}

/** Returns a layer in its colour of now: until the map has loaded, it would be black. */
function coloured(layer: LayerSpecification, element: HTMLElement): LayerSpecification {
  const found = COLOURS.filter(([id]) => id === layer.id).map(([, property, token]) => [
    property,
    colour(element, token),
  ]);
  return { ...layer, paint: { ...layer.paint, ...Object.fromEntries(found) } };
}

/** Shows all of some places; of none, the map stays as it is. */
export function fit(surface: Surface, shown: LatLon[], options: FitBoundsOptions): void {
  const bounds = new LngLatBounds();
  for (const { lon, lat } of shown) bounds.extend([lon, lat]);
  if (!bounds.isEmpty()) surface.fitBounds(bounds, { padding: PADDING, ...options });
}

/** Gives the map the colours that the page has now. */
export function paint(surface: Surface): void {
  const element = surface.getContainer();
  for (const [layer, property, token] of COLOURS) {
    surface.setPaintProperty(layer, property, colour(element, token));
  }
  const [red = 0] = rgb(element, "--ground");
  // Tiles are drawn for the day; at night they would be a lamp in the face.
  if (tiles) surface.setPaintProperty(TILES, "raster-brightness-max", red < 128 ? 0.65 : 1);
}

function colour(element: HTMLElement, token: string): string {
  return `rgb(${rgb(element, token).join(", ")})`;
}

/** Returns a colour of the page in numbers: the map does not read what styles are written in. */
function rgb(element: HTMLElement, token: string): number[] {
  element.style.color = `var(${token})`;
  const pen = new OffscreenCanvas(1, 1).getContext("2d");
  if (!pen) return [];
  pen.fillStyle = getComputedStyle(element).color;
  pen.fillRect(0, 0, 1, 1);
  return [...pen.getImageData(0, 0, 1, 1).data.subarray(0, 3)];
}

/** Loads the coasts of what is seen, and goes on with what is reached. */
async function followCoasts(surface: Surface): Promise<void> {
  const asked = new Set<string>();
  const features: Feature[] = [];
  async function load(): Promise<void> {
    const bounds = surface.getBounds();
    const area = {
      west: bounds.getWest(),
      south: bounds.getSouth(),
      east: bounds.getEast(),
      north: bounds.getNorth(),
    };
    const names = cellsOf(area).filter((name) => !asked.has(name));
    if (!names.length) return;
    for (const name of names) asked.add(name);
    features.push(...(await Promise.all(names.map(coastsOf))).flat());
    surface.getSource<GeoJSONSource>(COASTS)?.setData({ type: "FeatureCollection", features });
  }
  surface.on("moveend", load);
  await load();
}
