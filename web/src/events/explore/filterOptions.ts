/** Derives the filter options and the number of results from the first page of a search. */
import type { SearchPage } from "@/events/queries";
import { t } from "@/kit/language";

export interface FacetOptions {
  values: { value: string; count?: number }[];
  /** False if the service omitted the counts under load, or counted only a sample. */
  hasCounts: boolean;
}
export type FilterOptions = Partial<Record<"tags" | "cities" | "price", FacetOptions>>;

/** The bands of the service's price facet. A test compares the two lists. */
const PRICE_BANDS = ["0,0", "0,10", "10,20", "20,50", "50,Infinity"];

/** Returns the options of each filter. Without facets, earlier or default options remain usable. */
export function filterOptions(
  page: SearchPage,
  previous: FilterOptions,
  genres: readonly string[],
): FilterOptions {
  function options(name: keyof FilterOptions, defaults: readonly string[]): FacetOptions {
    const counted = page.facets?.[name];
    if (counted && !page.sampledFacets?.includes(name)) return { values: counted, hasCounts: true };
    const known = (counted ?? previous[name]?.values ?? []).map(({ value }) => value);
    const values = known.length ? known : defaults;
    return { values: values.map((value) => ({ value })), hasCounts: false };
  }
  return {
    tags: options("tags", genres),
    cities: options("cities", []),
    price: options("price", PRICE_BANDS),
  };
}

/** Returns the exact number of results, or `undefined` if it is unknown. */
export function exactCount(page: SearchPage): number | undefined {
  if (!page.hasMore) return page.items.length;
  return page.totalIsExact ? (page.total ?? undefined) : undefined;
}

/** Returns a text such as `12 events` or `More than 1,000 events`. */
export function countLabel(page: SearchPage): string {
  const count = exactCount(page);
  if (count !== undefined) return t("explore.count", { count });
  return t("explore.countAbove", { count: page.total ?? page.items.length });
}
