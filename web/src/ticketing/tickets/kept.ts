/** The tickets of the nights to come, kept on this device for doors without a network. */
import { setInfiniteQueryData, useQueryCache, type EntryKey } from "@pinia/colada";
import { eventKey, eventOf } from "@/events/queries";
import { keepOwn, own } from "@/kit/ownStorage";
import { ongoingKey, ongoingOf } from "@/ticketing/tickets/ongoing";
import { nightsKey, nightsOf, ticketsKey, ticketsOf } from "@/ticketing/queries";
import { userId } from "@/users/session";

interface Kept {
  /** When it was asked for. */
  at: string;
  /** The first nights of each list that the tickets' page has at a door. */
  lists: Record<(typeof LISTS)[number], Awaited<ReturnType<typeof nightsOf>>>;
  /** What is shown of them, by the key of its query. */
  answers: [EntryKey, unknown][];
}

const NAME = "tickets";
const LISTS = ["PUBLISHED", "COMPLETED"] as const;

/** Asks for the tickets of this night and the next ones, and keeps them in place of those before. */
export async function keepTickets(): Promise<void> {
  const owner = userId.value;
  const at = new Date().toISOString();
  const [coming, past] = await Promise.all([nightsOf("PUBLISHED"), nightsOf("COMPLETED")]);
  const ongoing = await ongoingOf(past.items);
  const nights = await Promise.all([...ongoing, ...coming.items].map(answersOf));
  // Whoever signed out meanwhile leaves nothing.
  if (userId.value !== owner) return;
  const lists = { PUBLISHED: coming, COMPLETED: past };
  const answers = [[ongoingKey(past.items), ongoing] as [EntryKey, unknown], ...nights.flat()];
  keepOwn(NAME, { at, lists, answers } satisfies Kept);
}

/** Keeps the tickets anew if some are for an event; who only likes it hears of its changes, too. */
export async function renewTickets(eventId: string): Promise<void> {
  if (JSON.stringify(own<Kept>(NAME)).includes(eventId)) await keepTickets();
}

/** Keeps the tickets anew if the code of one is not among those that are kept: it was paid just now. */
export async function keepTicket(code: string): Promise<void> {
  if (!JSON.stringify(own<Kept>(NAME)).includes(code)) await keepTickets();
}

async function answersOf(id: string): Promise<Kept["answers"]> {
  const [event, tickets] = await Promise.all([eventOf(id), ticketsOf(id)]);
  return [
    [eventKey(id), event],
    [ticketsKey(id), tickets],
  ];
}

/** Shows what is kept until something newer comes; returns when it was asked for. */
export function useKeptTickets(): string {
  const cache = useQueryCache();
  const kept = own<Kept>(NAME);
  if (!kept) return "";
  const isMissing = (key: EntryKey) => cache.getQueryData(key) === undefined;
  // It is asked for anew all the same.
  const makeOld = (key: EntryKey) => void cache.invalidateQueries({ key, exact: true }, false);
  for (const status of LISTS) {
    const key = nightsKey(status);
    if (!isMissing(key)) continue;
    setInfiniteQueryData(cache, key, { pages: [kept.lists[status]], pageParams: [0] });
    makeOld(key);
  }
  for (const [key, data] of kept.answers) {
    if (!isMissing(key)) continue;
    cache.setQueryData(key, data);
    makeOld(key);
  }
  return kept.at;
}
