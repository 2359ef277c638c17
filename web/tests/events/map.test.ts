import { describe, expect, it } from "vitest";
import { cellsOf, decodeLine } from "@/events/map/coasts";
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

describe("coastlines", () => {
  it("are loaded only for the visible cells", () => {
    expect(cellsOf({ west: 10, east: 14, south: 43, north: 45 })).toEqual(["8-5"]);
    expect(cellsOf({ west: -1, east: 14, south: 40, north: 45 })).toEqual([
      "7-5",
      "7-6",
      "8-5",
      "8-6",
    ]);
    expect(cellsOf({ west: 179, east: 190, south: -89, north: -88 })).toEqual(["15-15"]);
  });

  it("are decoded to longitude and latitude", () => {
    const [first, second] = decodeLine([0, 0, 8_192, 0], 8, 8);
    expect(first).toEqual([0, 0]);
    expect(second).toEqual([22.5, 0]);
  });
});
