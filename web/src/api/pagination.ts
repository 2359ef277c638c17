/** Helpers for paginated lists. */

/** Flattens pages and removes the duplicates that appear when new items shift the offsets. */
export function uniqueItems<Item>(
  list: { pages: { items: Item[] }[] } | undefined,
  key: (item: Item) => unknown,
): Item[] {
  const items = list?.pages.flatMap((page) => page.items) ?? [];
  return [...new Map(items.map((item) => [key(item), item])).values()];
}
