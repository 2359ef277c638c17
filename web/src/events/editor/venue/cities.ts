/** Looks up cities by name, ignoring case and accents. */
import { searchKey } from "@/kit/language";

export interface City {
  name: string;
  lat: number;
  lon: number;
  timeZone: string;
  /** The normalized name used for matching. */
  key: string;
}

const MAX_SUGGESTED = 8;

/** Returns the world's larger cities, the largest first. */
export async function loadCities(): Promise<City[]> {
  const { default: rows } = await import("virtual:cities");
  return rows.map(([name, lat, lon, timeZone]) => ({
    name,
    lat,
    lon,
    timeZone,
    key: searchKey(name),
  }));
}

/** Returns the cities with the given name, largest first and at most one per time zone. */
export function findCitiesByName(cities: City[], name: string): City[] {
  const key = searchKey(name);
  const matches = cities.filter((city) => city.key === key);
  return matches.filter(
    (city) => city === matches.find((match) => match.timeZone === city.timeZone),
  );
}

/** Returns the names of the largest cities that start with the prefix. */
export function suggestCities(cities: City[], prefix: string): string[] {
  const key = searchKey(prefix);
  const matches = key ? cities.filter((city) => city.key.startsWith(key)) : [];
  return matches.slice(0, MAX_SUGGESTED).map(({ name }) => name);
}
