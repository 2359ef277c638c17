/**
 * Vite plugin that splits the world's coastlines into cells, so a map loads only the visible ones.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { GeoJSONVT } from "@maplibre/geojson-vt";
import { feature, mesh } from "topojson-client";
import type { GeometryCollection, Topology } from "topojson-specification";
import type { Plugin } from "vite";

type Line = [number, number][];

const INDEX_MODULE_ID = "virtual:coasts";
const CELL_MODULE_PREFIX = "virtual:coast-";
// A cell is a map tile at this zoom level. One grid unit in a cell is about 200 m in Europe.
const CELL_ZOOM = 4;
const CELL_EXTENT = 8_192;

/**
 * Provides `virtual:coasts`, which maps each `column-row` cell name to a lazy import of the cell.
 */
export function coasts(): Plugin {
  let tileIndex: GeoJSONVT | undefined;
  return {
    name: "coasts",
    resolveId: (id) =>
      id.startsWith(CELL_MODULE_PREFIX) || id === INDEX_MODULE_ID ? `\0${id}` : undefined,
    load(id) {
      if (!id.startsWith("\0virtual:coast")) return;
      tileIndex ??= buildTileIndex();
      if (id !== `\0${INDEX_MODULE_ID}`) {
        const [x, y] = id.slice(CELL_MODULE_PREFIX.length + 1).split("-");
        return `export default JSON.parse('${JSON.stringify(cellShapes(tileIndex, Number(x), Number(y)))}');`;
      }
      const allCells = [...Array(4 ** CELL_ZOOM).keys()].map(
        (n) => [n >> CELL_ZOOM, n % 2 ** CELL_ZOOM] as const,
      );
      const landCells = allCells.filter(
        ([x, y]) => tileIndex?.getTile(CELL_ZOOM, x, y)?.features.length,
      );
      const lines = landCells.map(
        ([x, y]) => `"${x}-${y}": () => import("${CELL_MODULE_PREFIX}${x}-${y}")`,
      );
      return `export default { ${lines.join(", ")} };`;
    },
  };
}

/** Builds a tile index of Natural Earth's 1:10,000,000 land polygons and coastlines. */
function buildTileIndex(): GeoJSONVT {
  const file = createRequire(import.meta.url).resolve("world-atlas/land-10m.json");
  const world = JSON.parse(readFileSync(file, "utf8")) as Topology<{ land: GeometryCollection }>;
  const land = feature(world, world.objects.land).features;
  // Coastlines are a separate feature because clipped land outlines also follow the cell borders.
  const lines = { type: "Feature" as const, properties: {}, geometry: mesh(world) };
  return new GeoJSONVT(
    { type: "FeatureCollection", features: [...land, lines] },
    {
      maxZoom: CELL_ZOOM,
      indexMaxZoom: CELL_ZOOM,
      indexMaxPoints: 0,
      extent: CELL_EXTENT,
      buffer: 0,
    },
  );
}

/** Returns the delta-encoded land polygons and coastlines of a cell. */
function cellShapes(tileIndex: GeoJSONVT, x: number, y: number) {
  const features = tileIndex.getTile(CELL_ZOOM, x, y)?.features ?? [];
  const linesOfType = (type: number) =>
    features.filter((shape) => shape.type === type).flatMap((shape) => shape.geometry as Line[]);
  const land: number[][][] = [];
  for (const ring of linesOfType(3)) {
    // A ring with the opposite winding order is a hole (a lake) in the preceding polygon.
    if (signedArea(ring) > 0 || !land.length) land.push([deltaEncode(ring)]);
    else land.at(-1)?.push(deltaEncode(ring));
  }
  return { land, coast: linesOfType(2).map(deltaEncode) };
}

/** Encodes each point of a line as its offset from the previous point. */
function deltaEncode(line: Line): number[] {
  return line.flatMap(([x, y], index) => {
    const [previousX, previousY] = line[index - 1] ?? [0, 0];
    return [x - previousX, y - previousY];
  });
}

/** Returns twice the signed area of a ring, which is negative for a counterclockwise ring. */
function signedArea(ring: Line): number {
  return ring.reduce((sum, [x, y], index) => {
    const [nextX, nextY] = ring[(index + 1) % ring.length] ?? [0, 0];
    return sum + x * nextY - nextX * y;
  }, 0);
}
