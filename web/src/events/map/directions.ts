/** Links to directions in an external map app. */
import type { components } from "@/api/types/events";

type Location = components["schemas"]["Location"];

/**
 * Returns the URL of directions to a venue.
 *
 * A full street address takes precedence, because the coordinates may be those of the city centre.
 */
export function directionsUrl(location: Location | null | undefined): string {
  const { name, road, house_number: houseNumber, city, country, lat, lon } = location ?? {};
  const street = [road, houseNumber].filter(Boolean).join(" ");
  const hasFullAddress = Boolean(city) && /\d/.test(street);
  const destination =
    !hasFullAddress && typeof lat === "number" && typeof lon === "number"
      ? `${lat},${lon}`
      : [street || name, city, country].filter(Boolean).join(", ");
  return `https://www.google.com/maps/dir/?${new URLSearchParams({ api: "1", destination })}`;
}
