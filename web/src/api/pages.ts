/** Lists that are read page by page. */

/** Returns the items of all pages, each once: new ones at the top push others onto the next page. */
export function itemsOf<Item>(
  list: { pages: { items: Item[] }[] } | undefined,
  key: (item: Item) => unknown,
): Item[] {
  const items = list?.pages.flatMap((page) => page.items) ?? [];
  return [...new Map(items.map((item) => [key(item), item])).values()];
}
