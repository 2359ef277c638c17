/** Finding a city by what is typed, whatever its capitals and accents. */
export interface City {
  name: string;
  lat: number;
  lon: number;
  timeZone: string;
  /** The name as it is compared. */
  key: string;
}

const MAX_SUGGESTED = 8;

function keyOf(name: string): string {
  return name.trim().toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
}

/** Returns the world's larger cities, the largest first. */
export async function loadCities(): Promise<City[]> {
  const { default: rows } = await import("virtual:cities");
  return rows.map(([name, lat, lon, timeZone]) => ({ name, lat, lon, timeZone, key: keyOf(name) }));
}

/** Returns the city of a name; of namesakes the one in `timeZone`, else the largest. */
export function cityCalled(cities: City[], name: string, timeZone: string): City | undefined {
  const key = keyOf(name);
  const namesakes = cities.filter((city) => city.key === key);
  return namesakes.find((city) => city.timeZone === timeZone) ?? namesakes[0];
}

/** Returns the names of the largest cities that begin with something. */
export function suggested(cities: City[], typed: string): string[] {
  const key = keyOf(typed);
  const found = key ? cities.filter((city) => city.key.startsWith(key)) : [];
  return found.slice(0, MAX_SUGGESTED).map(({ name }) => name);
}
