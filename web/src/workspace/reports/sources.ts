/** Labels and rows for sales by source. */
import type { components } from "@/api/types/ticketing";
import { tOr } from "@/kit/language";

export type SourceSales = components["schemas"]["SourceSalesView"];
type Figures = Pick<SourceSales, "sold" | "revenue">;

export interface SalesRow {
  id: string;
  sold: number;
  /** One amount for each currency. */
  revenue: SourceSales["revenue"][];
}

/** Returns a source's name. A source of a newer release is shown as it is. */
export function sourceLabel(source: string): string {
  return tOr(`sources.name.${source}`, source);
}

/** Merges the currencies of each source or campaign into one row. Most tickets come first. */
export function toRows<Item extends Figures>(
  items: Item[],
  idOf: (item: Item) => string,
): SalesRow[] {
  const rows = new Map<string, SalesRow>();
  for (const item of items) {
    const id = idOf(item);
    const row = rows.get(id) ?? { id, sold: 0, revenue: [] };
    rows.set(id, { id, sold: row.sold + item.sold, revenue: [...row.revenue, item.revenue] });
  }
  return [...rows.values()].sort((a, b) => b.sold - a.sold);
}
