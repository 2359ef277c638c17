/** Converts events to map points ("spots") and clusters those whose markers would overlap. */
import type { Event } from "@/events/queries";

export interface Spot {
  id: string;
  name: string;
  city: string;
  lat: number;
  lon: number;
}

export interface Cluster {
  spots: Spot[];
  /** The mean position of the cluster's spots. */
  lat: number;
  lon: number;
}

interface Point {
  x: number;
  y: number;
}

/** The size of a marker in pixels. */
const MARKER_WIDTH = 112;
const MARKER_HEIGHT = 40;

/** Returns a spot, labelled with the event title, for each event that has coordinates. */
export function spotsOf(events: Event[]): Spot[] {
  return events.flatMap(({ eventId: id, title, location }) => {
    const { lat, lon, city } = location ?? {};
    if (typeof lat !== "number" || typeof lon !== "number") return [];
    return { id, name: title ?? "", city: city ?? "", lat, lon };
  });
}

/** Returns a spot, labelled with the venue name, for each event that has coordinates. */
export function venuesOf(events: Event[]): Spot[] {
  const names = new Map(events.map(({ eventId, location }) => [eventId, location?.name]));
  return spotsOf(events).map((spot) => ({ ...spot, name: names.get(spot.id) ?? spot.city }));
}

/** Clusters spots greedily: each spot joins the first cluster whose marker it would overlap. */
export function clusterSpots(spots: Spot[], project: (spot: Spot) => Point): Cluster[] {
  const groups: { pixel: Point; spots: Spot[] }[] = [];
  for (const spot of spots) {
    const pixel = project(spot);
    const overlapping = groups.find(
      (group) =>
        Math.abs(group.pixel.x - pixel.x) < MARKER_WIDTH &&
        Math.abs(group.pixel.y - pixel.y) < MARKER_HEIGHT,
    );
    if (overlapping) overlapping.spots.push(spot);
    else groups.push({ pixel, spots: [spot] });
  }
  return groups.map(({ spots: members }) => ({ spots: members, ...centroid(members) }));
}

/** Returns the distinct cities of the spots as a comma-separated string. */
export function citiesOf(spots: Spot[]): string {
  return [...new Set(spots.map(({ city }) => city))].join(", ");
}

function centroid(spots: Spot[]): { lat: number; lon: number } {
  const mean = (name: "lat" | "lon") =>
    spots.reduce((sum, spot) => sum + spot[name], 0) / spots.length;
  return { lat: mean("lat"), lon: mean("lon") };
}
