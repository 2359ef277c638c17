import { expect, it } from "vitest";
import { uniqueItems } from "@/api/pagination";

it("removes the duplicate of an item that shifted onto the next page", () => {
  const pages = [{ items: [{ id: 3 }, { id: 2 }] }, { items: [{ id: 2 }, { id: 1 }] }];
  expect(uniqueItems({ pages }, ({ id }) => id)).toEqual([{ id: 3 }, { id: 2 }, { id: 1 }]);
});
