/** The source of a sale stays with the visit, and does not travel with a copied link. */
import { expect, it, vi } from "vitest";
import { dropCopiedSaleSource, hideSaleSource, restoreSaleSource } from "@/kit/saleSource";

const EVENT = "https://example.com/en/events/e1";

function open(href: string, referrer = "") {
  const location = new URL(href);
  const history = {
    state: null as unknown,
    replaceState(state: unknown, _: string, url: string) {
      history.state = state;
      location.href = url;
    },
  };
  vi.stubGlobal("location", location);
  vi.stubGlobal("history", history);
  vi.stubGlobal("document", { referrer });
  return location;
}

it("hides the source from the address bar, and restores it after a reload", () => {
  const href = `${EVENT}?source=campaign&campaign=c1&ref=owl#reviews`;
  const location = open(href);
  hideSaleSource();
  expect(location.href).toBe(`${EVENT}?ref=owl#reviews`);
  restoreSaleSource();
  expect(location.href).toBe(href);
});

it("forgets the source when another page replaces the history entry", () => {
  const location = open(`${EVENT}?source=follow`);
  hideSaleSource();
  location.href = EVENT;
  hideSaleSource();
  restoreSaleSource();
  expect(location.href).toBe(EVENT);
});

it.each([
  ["?source=feed", "", ""],
  ["?source=search", "https://example.com.evil.example/", ""],
  ["?source=feed", "https://example.com/en", "?source=feed"],
  ["?source=follow", "", "?source=follow"],
  ["/tickets?source=feed", "https://pay.example/", "?source=feed"],
])("opens %s from %j with the query %j", (suffix, referrer, query) => {
  const location = open(EVENT + suffix, referrer);
  dropCopiedSaleSource();
  expect(location.search).toBe(query);
});
