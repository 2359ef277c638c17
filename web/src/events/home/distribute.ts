/** Assigns events to the rows of the home page, so that no event or series appears twice. */

/** A row's candidate events, or `undefined` while they load, and the most that the row shows. */
export interface Candidates<T> {
  events: T[] | undefined;
  limit: number;
}

/**
 * Returns the events of each row. An event goes to the first row that has room for it.
 *
 * A row is `undefined` until all earlier rows have loaded, so that cards never move between rows.
 */
export function distribute<T extends { eventId: string; seriesId?: string | null }>(
  rows: Candidates<T>[],
): (T[] | undefined)[] {
  const shownIds = new Set<string>();
  let isLoading = false;
  return rows.map(({ events, limit }) => {
    isLoading ||= !events;
    if (isLoading || !events) return undefined;
    const shown: T[] = [];
    for (const event of events) {
      const cardId = event.seriesId ?? event.eventId;
      if (shownIds.has(cardId) || shown.length === limit) continue;
      shownIds.add(cardId);
      shown.push(event);
    }
    return shown;
  });
}
