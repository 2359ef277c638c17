import { expect, test } from "vitest";
import { exactCount, filterOptions } from "@/events/explore/filterOptions";
import type { Event, SearchPage } from "@/events/queries";

const items = Array.from({ length: 20 }, () => ({}) as Event);
const underLoad: SearchPage = { items, limit: 20, offset: 0, hasMore: true };
const counted: SearchPage = {
  ...underLoad,
  total: 30,
  totalIsExact: true,
  facets: {
    tags: [{ value: "Rock", count: 30 }],
    cities: [{ value: "Rimini", count: 400 }],
    price: [{ value: "0,0", count: 0 }],
  },
};

test("a sampled facet has values without counts", () => {
  const options = filterOptions({ ...counted, sampledFacets: ["cities"] }, {}, []);
  expect(options.cities).toEqual({ values: [{ value: "Rimini" }], hasCounts: false });
  expect(options.tags).toEqual({ values: [{ value: "Rock", count: 30 }], hasCounts: true });
});

test("a page without facets keeps the earlier options, but not their counts", () => {
  const options = filterOptions(underLoad, filterOptions(counted, {}, []), ["Pop"]);
  expect(options.tags).toEqual({ values: [{ value: "Rock" }], hasCounts: false });
});

test("a first page without facets offers the genres and all price bands", () => {
  const options = filterOptions(underLoad, {}, ["Pop"]);
  expect(options.tags?.values).toEqual([{ value: "Pop" }]);
  expect(options.price?.values).toHaveLength(5);
});

test("the number of results is exact only if it was counted or fits on the page", () => {
  expect(exactCount(counted)).toBe(30);
  expect(exactCount({ ...underLoad, hasMore: false })).toBe(20);
  expect(exactCount(underLoad)).toBeUndefined();
  expect(exactCount({ ...counted, total: 1000, totalIsExact: false })).toBeUndefined();
});
