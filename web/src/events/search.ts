/** What somebody searches for, as the address of the page has it. */
import { computed } from "vue";
import { useRoute, type LocationQuery } from "vue-router";
import type { Filters } from "@/events/queries";

/** Filters whose value is a list in one text. */
const LISTS = ["tags", "cities"] as const;
const TEXTS = ["query", "when", "price", "near", "other", "startDate", "endDate"] as const;
export type FilterName = (typeof LISTS)[number] | (typeof TEXTS)[number];

export interface Chosen {
  name: FilterName;
  value: string;
  /** The address without it. */
  without: LocationQuery;
}

/** The currency of the price filter. The service converts ticket prices to it. */
export const FILTER_CURRENCY = "EUR";

/** Names of cities may have commas. */
const BETWEEN = ";";

export function useFilters() {
  const route = useRoute();
  const query = computed(() => route.query);

  const filters = computed<Filters>(() => {
    const found: Filters = { facets: "tags,cities,price", currency: FILTER_CURRENCY };
    for (const name of TEXTS) found[name] = text(query.value[name]) || undefined;
    for (const name of LISTS) found[name] = values(query.value[name]).map(quoted);
    return found;
  });

  const chosen = computed<Chosen[]>(() => [
    ...TEXTS.filter((name) => text(query.value[name])).map((name) => ({
      name,
      value: text(query.value[name]),
      without: { ...query.value, [name]: undefined } as unknown as LocationQuery,
    })),
    ...LISTS.flatMap((name) =>
      values(query.value[name]).map((value) => ({ name, value, without: toggled(name, value) })),
    ),
  ]);

  /** Returns the address with a value of a list more, or less where it was in it. */
  function toggled(name: (typeof LISTS)[number], value: string): LocationQuery {
    const before = values(query.value[name]);
    const after = before.includes(value)
      ? before.filter((one) => one !== value)
      : [...before, value];
    return { ...query.value, [name]: after.join(BETWEEN) || undefined } as unknown as LocationQuery;
  }

  return { query, filters, chosen, toggled };
}

function text(value: LocationQuery[string] | undefined): string {
  return (Array.isArray(value) ? value[0] : value) ?? "";
}

function values(value: LocationQuery[string] | undefined): string[] {
  return text(value).split(BETWEEN).filter(Boolean);
}

/** Returns a value as one of a list: names of cities may have commas. */
export function quoted(value: string): string {
  return value.includes(",") ? `"${value.replaceAll('"', '""')}"` : value;
}
