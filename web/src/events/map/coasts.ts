/** Loads the bundled land and coastline data, used when no tile server is configured. */
import cells from "virtual:coasts";
import type { Feature, Position } from "geojson";

/** A cell's zoom level and grid size. Both must match build/coasts.ts. */
const CELL_ZOOM = 4;
const CELL_EXTENT = 8_192;

export interface Area {
  west: number;
  south: number;
  east: number;
  north: number;
}

/** Returns the names of the cells that an area touches. */
export function cellsOf({ west, south, east, north }: Area): string[] {
  const last = 2 ** CELL_ZOOM - 1;
  const column = (lon: number) => Math.min(last, Math.max(0, Math.floor(worldX(lon))));
  const row = (lat: number) => Math.min(last, Math.max(0, Math.floor(worldY(lat))));
  const names = [];
  for (let x = column(west); x <= column(east); x += 1) {
    for (let y = row(north); y <= row(south); y += 1) names.push(`${x}-${y}`);
  }
  return names;
}

/** Loads the GeoJSON features of a cell. A cell without land has none. */
export async function loadCell(name: string): Promise<Feature[]> {
  const load = cells[name];
  if (!load) return [];
  const { land, coast } = (await load()).default;
  const [x = 0, y = 0] = name.split("-").map(Number);
  const lines = (encodedLines: number[][]) =>
    encodedLines.map((deltas) => decodeLine(deltas, x, y));
  return [
    feature({ type: "MultiPolygon", coordinates: land.map(lines) }),
    feature({ type: "MultiLineString", coordinates: lines(coast) }),
  ];
}

/** Decodes a delta-encoded line in a cell to longitude and latitude pairs. */
export function decodeLine(deltas: number[], column: number, row: number): Position[] {
  const points: Position[] = [];
  let x = column * CELL_EXTENT;
  let y = row * CELL_EXTENT;
  for (let index = 0; index < deltas.length; index += 2) {
    x += deltas[index] ?? 0;
    y += deltas[index + 1] ?? 0;
    points.push([longitude(x / CELL_EXTENT), latitude(y / CELL_EXTENT)]);
  }
  return points;
}

function feature(geometry: Feature["geometry"]): Feature {
  return { type: "Feature", properties: {}, geometry };
}

// Web Mercator projection, measured in cells from the north-west corner of the world.
function worldX(lon: number): number {
  return (lon / 360 + 0.5) * 2 ** CELL_ZOOM;
}

function worldY(lat: number): number {
  const sine = Math.sin((lat * Math.PI) / 180);
  return (0.5 - Math.log((1 + sine) / (1 - sine)) / (4 * Math.PI)) * 2 ** CELL_ZOOM;
}

function longitude(x: number): number {
  return (x / 2 ** CELL_ZOOM - 0.5) * 360;
}

function latitude(y: number): number {
  return (Math.atan(Math.sinh(Math.PI * (1 - (2 * y) / 2 ** CELL_ZOOM))) * 180) / Math.PI;
}
