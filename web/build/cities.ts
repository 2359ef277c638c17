/**
 * Vite plugin that bundles a city list, used to find the time zone of a venue without coordinates.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Plugin } from "vite";

interface CityRecord {
  city: string;
  lat: number;
  lng: number;
  pop: number;
  timezone: string | null;
}

const MODULE_ID = "virtual:cities";
// The city list is in English. These aliases add local names and names in the app's languages.
const ALIASES: Record<string, string> = {
  Athens: "Atene,Athen,Atenas,Athènes",
  Barcelona: "Barcellona,Barcelone",
  Berlin: "Berlino",
  Brussels: "Bruxelles,Brussel,Brüssel,Bruselas",
  Cologne: "Köln,Colonia",
  Florence: "Firenze,Florenz,Florencia",
  Frankfurt: "Frankfurt am Main,Francoforte,Francfort",
  Geneva: "Genève,Genf,Ginevra,Ginebra",
  Genoa: "Genova,Genua,Gênes",
  Hamburg: "Amburgo,Hamburgo,Hambourg",
  Lisbon: "Lisboa,Lisbona,Lissabon,Lisbonne",
  London: "Londra,Londres",
  "Mexico City": "Ciudad de México",
  Milan: "Milano,Mailand",
  Munich: "München,Monaco di Baviera",
  Naples: "Napoli,Neapel,Nápoles",
  "New York": "Nueva York",
  Paris: "Parigi",
  Prague: "Praha,Praga,Prag",
  Rome: "Roma,Rom",
  Seville: "Sevilla,Siviglia",
  "The Hague": "Den Haag",
  Turin: "Torino",
  Venice: "Venezia,Venedig,Venecia,Venise",
  Vienna: "Wien,Viena,Vienne",
  Warsaw: "Warszawa,Varsavia,Warschau,Varsovia,Varsovie",
  Zürich: "Zurigo",
};

/**
 * Provides `virtual:cities`: rows of name, latitude, longitude and time zone, largest city first.
 */
export function cities(): Plugin {
  return {
    name: "cities",
    resolveId: (id) => (id === MODULE_ID ? `\0${id}` : undefined),
    load(id) {
      if (id !== `\0${MODULE_ID}`) return;
      return `export default JSON.parse(${JSON.stringify(JSON.stringify(cityRows()))});`;
    },
  };
}

function cityRows() {
  const file = createRequire(import.meta.url).resolve("city-timezones/data/cityMap.json");
  const records = (JSON.parse(readFileSync(file, "utf8")) as CityRecord[])
    .filter(({ timezone }) => timezone)
    .sort((a, b) => b.pop - a.pop);
  const unusedAliases = new Map(Object.entries(ALIASES));
  return records.flatMap(({ city, lat, lng, timezone }) => {
    const names = [city, ...(unusedAliases.get(city)?.split(",") ?? [])];
    // Only the largest city of a given name gets the aliases.
    unusedAliases.delete(city);
    return names.map((name) => [name, Number(lat.toFixed(2)), Number(lng.toFixed(2)), timezone]);
  });
}
