/** The form model for an event's venue. */
import type { components } from "@/api/types/events";

export type Location = components["schemas"]["Location"];

export interface Place {
  name: string;
  road: string;
  city: string;
  lat: string;
  lon: string;
  /** The location from the API. Its extra fields are preserved while the address is unchanged. */
  original: Location | null;
}

/** Converts a location from the API to form values. */
export function toPlace(original: Location | null = null): Place {
  return {
    name: original?.name ?? "",
    road: [original?.road, original?.house_number].filter(Boolean).join(" "),
    city: original?.city ?? "",
    lat: String(original?.lat ?? ""),
    lon: String(original?.lon ?? ""),
    original,
  };
}

/** Formats a location's street and city on one line. */
export function formatAddress(location: Location): string {
  const { road, city } = toPlace(location);
  return [road, city].filter(Boolean).join(", ");
}

/** Returns the entered coordinates, or undefined if they are missing or invalid. */
export function pointOf(place: Place): { lat: number; lon: number } | undefined {
  const lat = parseDegrees(place.lat);
  const lon = parseDegrees(place.lon);
  const isInvalid = validatePlace(place) === "pin" || lat === null || lon === null;
  return isInvalid ? undefined : { lat, lon };
}

/** Returns whether the street and city still match the original location. */
export function isAddressUnchanged({ road, city, original }: Place): boolean {
  const before = toPlace(original);
  return road.trim() === before.road && city.trim() === before.city;
}

/** Converts form values to an API location. Returns `null` if the name and city are both empty. */
export function toLocation(place: Place): Location | null {
  const [name, road, city] = [place.name, place.road, place.city].map((text) => text.trim());
  if (!name && !city) return null;
  const pin = { lat: parseDegrees(place.lat), lon: parseDegrees(place.lon) };
  if (isAddressUnchanged(place))
    return { ...place.original, name: name || null, city: city || null, ...pin };
  const { province, state, country, country_code } = place.original ?? {};
  const region = city === place.original?.city && { province, state, country, country_code };
  return { ...region, name: name || null, road: road || null, city: city || null, ...pin };
}

/** Returns the venue's validation error: no name or city (`place`), or bad coordinates (`pin`). */
export function validatePlace(place: Place): "place" | "pin" | undefined {
  const lat = parseDegrees(place.lat);
  const lon = parseDegrees(place.lon);
  const hasBothOrNeither = lat === null ? lon === null : lon !== null;
  const isInRange = Math.abs(lat ?? 0) <= 90 && Math.abs(lon ?? 0) <= 180;
  if (!hasBothOrNeither || !isInRange || Number.isNaN(lat) || Number.isNaN(lon)) return "pin";
  const isNamed = place.name.trim() || place.city.trim();
  return !isNamed && (place.road.trim() || lat !== null) ? "place" : undefined;
}

function parseDegrees(text: string): number | null {
  return text.trim() ? Number(text.trim().replace(",", ".")) : null;
}
