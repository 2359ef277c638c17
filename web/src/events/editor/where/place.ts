/** Where an event is, as it is typed. */
import type { components } from "@/api/types/events";

export type Location = components["schemas"]["Location"];

export interface Place {
  name: string;
  road: string;
  city: string;
  lat: string;
  lon: string;
  /** The place as it was found, with what has no field of its own; it counts while it is the same. */
  found: Location | null;
}

/** Returns the fields of a place. */
export function placeOf(found: Location | null = null): Place {
  return {
    name: found?.name ?? "",
    road: [found?.road, found?.house_number].filter(Boolean).join(" "),
    city: found?.city ?? "",
    lat: String(found?.lat ?? ""),
    lon: String(found?.lon ?? ""),
    found,
  };
}

/** Returns the point that is typed, if it is one. */
export function pointOf(place: Place): { lat: number; lon: number } | undefined {
  const [lat, lon] = [degrees(place.lat), degrees(place.lon)];
  const isWrong = placeProblem(place) === "pin" || lat === null || lon === null;
  return isWrong ? undefined : { lat, lon };
}

/** Tells whether street and city are still those of the place that was found. */
export function isAddressFound({ road, city, found }: Place): boolean {
  const before = placeOf(found);
  return road.trim() === before.road && city.trim() === before.city;
}

/** Returns the place as services take it, `null` for none. */
export function locationOf(place: Place): Location | null {
  const [name, road, city] = [place.name, place.road, place.city].map((one) => one.trim());
  if (!name && !city) return null;
  const pin = { lat: degrees(place.lat), lon: degrees(place.lon) };
  if (isAddressFound(place))
    return { ...place.found, name: name || null, city: city || null, ...pin };
  const { province, state, country, country_code } = place.found ?? {};
  const region = city === place.found?.city && { province, state, country, country_code };
  return { ...region, name: name || null, road: road || null, city: city || null, ...pin };
}

/** Returns what keeps a place from being saved. */
export function placeProblem(place: Place): "place" | "pin" | undefined {
  const [lat, lon] = [degrees(place.lat), degrees(place.lon)];
  const isPinRight = lat === null ? lon === null : lon !== null;
  const isInside = Math.abs(lat ?? 0) <= 90 && Math.abs(lon ?? 0) <= 180;
  if (!isPinRight || !isInside || Number.isNaN(lat) || Number.isNaN(lon)) return "pin";
  const isNamed = place.name.trim() || place.city.trim();
  return !isNamed && (place.road.trim() || lat !== null) ? "place" : undefined;
}

function degrees(text: string): number | null {
  return text.trim() ? Number(text.trim().replace(",", ".")) : null;
}
