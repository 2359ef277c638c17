import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { withinLimits } from "@/ticketing/buying/limits";
import { formatSelection, parseSelection } from "@/ticketing/buying/linkedSelection";
import type { TicketType } from "@/ticketing/types";
import { readOptions } from "@/widget/options";
import { snippet } from "@/workspace/integrations/widget/snippet";
import { buildWidget } from "../../build/widget.ts";

const MAX_GZIP_BYTES = 18_000;

const options = (attributes: Record<string, string>, query = "") =>
  readOptions((name) => attributes[name] ?? null, query);
const typeIds = (text: string) => parseSelection(text).map(({ ticketTypeId }) => ticketTypeId);

test("the script is small, and touches no storage of the host page", async () => {
  const script = await buildWidget();
  expect(gzipSync(script).length).toBeLessThan(MAX_GZIP_BYTES);
  expect(script).toContain('"ticketing.soldOut":"Ausverkauft"');
  expect(script.match(/\.cookie|localStorage|sessionStorage|innerHTML/g)).toBeNull();
}, 60_000);

test("the page's URL supplies a missing promoter, but never a code", () => {
  expect(options({}, "?ref=owl&code=oauth-secret")).toMatchObject({ ref: "owl", code: "" });
  expect(options({ promoter: "fox" }, "?ref=newsletter").ref).toBe("fox");
});

test.each([
  ["3", 3],
  ["500", 20],
  ["-1", 10],
  ["many", 10],
])("the limit %s shows %i events", (limit, expected) => {
  expect(options({ limit }).limit).toBe(expected);
});

test("the snippet escapes its values, and its link has the language and the promotion", () => {
  const attributes = { series: "s1", lang: "it", promoter: "owl", code: '"><b>' };
  expect(snippet("https://site.test", attributes, "Tickets").split("\n")).toEqual([
    '<script type="module" src="https://site.test/widget/v1.js"></script>',
    '<ticket-widget series="s1" lang="it" promoter="owl" code="&#34;&#62;&#60;b&#62;">',
    '  <a href="https://site.test/it/series/s1/dates?ref=owl&amp;code=%22%3E%3Cb%3E&amp;source=widget" target="_blank">Tickets</a>',
    "</ticket-widget>",
  ]);
});

test("a selection survives its link", () => {
  const text = formatSelection(Object.entries({ a: 2, b: 0, c: 1 }));
  expect([text, typeIds(text)]).toEqual(["a:2,c:1", ["a", "a", "c"]]);
});

test("a link cannot select malformed entries, or more tickets than an order", () => {
  expect(typeIds("a:-1,b:1.5,:2,c,d:99999999999,e:1")).toEqual(["e"]);
  expect(typeIds("a:999,b:999")).toHaveLength(100);
});

test.each([
  ["the stock", { availableQuantity: 4 }, {}, "a:999", "a:4"],
  ["a type's limit", { buyerLimit: 2 }, {}, "a:3,b:1,unknown:1", "a:2,b:1"],
  ["the default limit", {}, {}, "a:8,b:8", "a:8,b:2"],
  ["a type's limit above the default", { buyerLimit: 20 }, {}, "a:30,b:30", "a:20,b:10"],
  ["the event's limit", { buyerLimit: 20 }, { buyerLimit: 4 }, "a:3,b:2", "a:3,b:1"],
  [
    "the places left",
    { availableQuantity: 3, withheldQuantity: 40 },
    { capacity: 10 },
    "a:2,b:2",
    "a:2,b:1",
  ],
])("a link's selection is reduced to %s", (_name, first, limits, linked, expected) => {
  const stock = { totalQuantity: 50, availableQuantity: 50 };
  const types = [
    { ...stock, id: "a", ...first },
    { ...stock, id: "b" },
  ] as TicketType[];
  expect(withinLimits(parseSelection(linked), types, limits)).toEqual(parseSelection(expected));
});
