/** Reads and updates the search filters in the URL's query string. */
import { computed } from "vue";
import { useRoute, type LocationQuery } from "vue-router";
import type { Filters } from "@/events/queries";

/** Filters that hold several values in one query parameter. */
const LIST_FILTERS = ["tags", "cities"] as const;
const TEXT_FILTERS = ["query", "when", "price", "near", "other", "startDate", "endDate"] as const;
export type FilterName = (typeof LIST_FILTERS)[number] | (typeof TEXT_FILTERS)[number];

export interface ActiveFilter {
  name: FilterName;
  value: string;
  /** The URL query with this filter removed. */
  without: LocationQuery;
}

/** The currency of the price filter. The service converts ticket prices to it. */
export const FILTER_CURRENCY = "EUR";

/** List values are separated by semicolons, because city names can contain commas. */
const SEPARATOR = ";";

export function useFilters() {
  const route = useRoute();
  const query = computed(() => route.query);

  const filters = computed<Filters>(() => {
    const result: Filters = { facets: "tags,cities,price", currency: FILTER_CURRENCY };
    for (const name of TEXT_FILTERS) result[name] = firstValue(query.value[name]) || undefined;
    for (const name of LIST_FILTERS)
      result[name] = listValues(query.value[name]).map(quoteListValue);
    return result;
  });

  const activeFilters = computed<ActiveFilter[]>(() => [
    ...TEXT_FILTERS.filter((name) => firstValue(query.value[name])).map((name) => ({
      name,
      value: firstValue(query.value[name]),
      without: { ...query.value, [name]: undefined } as unknown as LocationQuery,
    })),
    ...LIST_FILTERS.flatMap((name) =>
      listValues(query.value[name]).map((value) => ({
        name,
        value,
        without: toggleFilter(name, value),
      })),
    ),
  ]);

  /** Returns the URL query with a value added to a list filter, or removed if already present. */
  function toggleFilter(name: (typeof LIST_FILTERS)[number], value: string): LocationQuery {
    const before = listValues(query.value[name]);
    const after = before.includes(value)
      ? before.filter((item) => item !== value)
      : [...before, value];
    return {
      ...query.value,
      [name]: after.join(SEPARATOR) || undefined,
    } as unknown as LocationQuery;
  }

  return { query, filters, activeFilters, toggleFilter };
}

function firstValue(value: LocationQuery[string] | undefined): string {
  return (Array.isArray(value) ? value[0] : value) ?? "";
}

function listValues(value: LocationQuery[string] | undefined): string[] {
  return firstValue(value).split(SEPARATOR).filter(Boolean);
}

/** Quotes a value that contains commas, for use in the API's comma-separated lists. */
export function quoteListValue(value: string): string {
  return value.includes(",") ? `"${value.replaceAll('"', '""')}"` : value;
}
