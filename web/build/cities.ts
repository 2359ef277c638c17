/** The world's larger cities, by which a place without a point on the map gets its time zone. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Plugin } from "vite";

interface Listed {
  city: string;
  lat: number;
  lng: number;
  pop: number;
  timezone: string | null;
}

const CITIES = "virtual:cities";
// The list is in English; these are called otherwise at home or in a language of the site.
const OTHER_NAMES: Record<string, string> = {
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

/** Provides `virtual:cities`: name, latitude, longitude and time zone of each, the largest first. */
export function cities(): Plugin {
  return {
    name: "cities",
    resolveId: (id) => (id === CITIES ? `\0${id}` : undefined),
    load(id) {
      if (id !== `\0${CITIES}`) return;
      return `export default JSON.parse(${JSON.stringify(JSON.stringify(rows()))});`;
    },
  };
}

function rows() {
  const file = createRequire(import.meta.url).resolve("city-timezones/data/cityMap.json");
  const listed = (JSON.parse(readFileSync(file, "utf8")) as Listed[])
    .filter(({ timezone }) => timezone)
    .sort((one, other) => other.pop - one.pop);
  const unnamed = new Map(Object.entries(OTHER_NAMES));
  return listed.flatMap(({ city, lat, lng, timezone }) => {
    const names = [city, ...(unnamed.get(city)?.split(",") ?? [])];
    // Smaller namesakes are not called so.
    unnamed.delete(city);
    return names.map((name) => [name, Number(lat.toFixed(2)), Number(lng.toFixed(2)), timezone]);
  });
}
