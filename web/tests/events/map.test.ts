import { describe, expect, it } from "vitest";
import { directionsUrl } from "@/events/map/directions";
import { citiesOf, clusterSpots, spotsOf, type Spot } from "@/events/map/spots";
import type { Event } from "@/events/queries";

function spot(id: string, lon: number, city = "Rimini"): Spot {
  return { id, name: id, city, lat: 44, lon };
}

/** A projection in which one degree is 100 pixels. */
const project = ({ lat, lon }: Spot) => ({ x: lon * 100, y: lat * 100 });

describe("map markers", () => {
  it("are clustered when they would overlap", () => {
    const clusters = clusterSpots([spot("a", 12), spot("b", 12.5), spot("c", 14)], project);
    expect(clusters.map(({ spots }) => spots.map(({ id }) => id))).toEqual([["a", "b"], ["c"]]);
    expect(clusters[0]?.lon).toBe(12.25);
  });

  it("are labelled with their distinct cities", () => {
    expect(citiesOf([spot("a", 12), spot("b", 12)])).toBe("Rimini");
    expect(citiesOf([spot("a", 12), spot("b", 12, "Cesena")])).toBe("Rimini, Cesena");
  });

  it("are created only for events with coordinates", () => {
    const events = [
      { eventId: "a", title: "Notte", location: { city: "Rimini", lat: 0, lon: 0 } },
      { eventId: "b", location: { city: "Rimini" } },
      { eventId: "c" },
    ];
    expect(spotsOf(events as Event[]).map(({ id }) => id)).toEqual(["a"]);
  });
});

it.each([
  [{ road: "Via Roma", house_number: 2, city: "Rimini", lat: 44, lon: 12 }, "Via Roma 2, Rimini"],
  [{ road: "Lungomare", city: "Rimini", lat: 44, lon: 0 }, "44,0"],
  [{ name: "Sale & Pepe", city: "Rimini" }, "Sale & Pepe, Rimini"],
])("directions to %o lead to %s", (location, destination) => {
  expect(new URL(directionsUrl(location)).searchParams.get("destination")).toBe(destination);
});
