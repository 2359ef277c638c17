import { expect, it } from "vitest";
import { itemsOf } from "@/api/pages";

it("shows an item that slid onto the next page once, in its place", () => {
  const pages = [{ items: [{ id: 3 }, { id: 2 }] }, { items: [{ id: 2 }, { id: 1 }] }];
  expect(itemsOf({ pages }, ({ id }) => id)).toEqual([{ id: 3 }, { id: 2 }, { id: 1 }]);
});
