/** Finding a city by what is typed, whatever its capitals and accents. */
import { searchKey } from "@/kit/language";

export interface City {
  name: string;
  lat: number;
  lon: number;
  timeZone: string;
  /** The name as it is compared. */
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

/** Returns the cities of a name, the largest first, one for each time zone. */
export function citiesCalled(cities: City[], name: string): City[] {
  const key = searchKey(name);
  const all = cities.filter((city) => city.key === key);
  return all.filter((city) => city === all.find((one) => one.timeZone === city.timeZone));
}

/** Returns the names of the largest cities that begin with something. */
export function suggested(cities: City[], typed: string): string[] {
  const key = searchKey(typed);
  const found = key ? cities.filter((city) => city.key.startsWith(key)) : [];
  return found.slice(0, MAX_SUGGESTED).map(({ name }) => name);
}
