/** Assigns events to the rows of the home page, so that no event appears twice. */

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
export function distribute<T extends { eventId: string }>(
  rows: Candidates<T>[],
): (T[] | undefined)[] {
  const shownIds = new Set<string>();
  let isLoading = false;
  return rows.map(({ events, limit }) => {
    isLoading ||= !events;
    if (isLoading || !events) return undefined;
    const shown = events.filter(({ eventId }) => !shownIds.has(eventId)).slice(0, limit);
    for (const { eventId } of shown) shownIds.add(eventId);
    return shown;
  });
}
