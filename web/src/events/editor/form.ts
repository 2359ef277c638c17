/** Everything that is typed of an event, what of it can be saved, and what is missing. */
import type { components } from "@/api/types/events";
import type { Event } from "@/events/queries";
import { locationOf, placeOf, placeProblem, type Place } from "@/events/editor/where/place";
import {
  folded,
  ticketBody,
  ticketOf,
  ticketProblem,
  type TicketFields,
  type TicketType,
} from "@/events/editor/tickets/tickets";
import { instants, whenOf, whenProblem, type When } from "@/events/editor/when/when";

export interface Form {
  title: string;
  description: string;
  when: When;
  place: Place;
  tags: string[];
  collaborators: string[];
  currency: string;
  tickets: TicketFields[];
}
type EventBody = components["schemas"]["EventInput"];

const MIN_TITLE = 3;
const CLEARABLE = ["title", "description", "location"] as const;

/** Returns the fields of an event, empty ones for a new one. */
export function formOf(event: Partial<Event>, types: TicketType[], ownZone: string): Form {
  const when = whenOf(event, ownZone);
  return {
    title: event.title ?? "",
    description: event.description ?? "",
    when,
    place: placeOf(event.location),
    tags: event.tags ?? [],
    collaborators: [...(event.collaboratorIds ?? []), ...(event.invitedIds ?? [])],
    currency: types[0]?.currency ?? "EUR",
    tickets: types.map((type) => ticketOf(type, when)),
  };
}

/** Returns the form as far as it can be saved; where it cannot, it is as it was. */
export function saveable(form: Form, saved: Form, isDraft: boolean): Form {
  const when = whenProblem(form.when) ? saved.when : form.when;
  // Only a draft can do without a title or a place.
  const isTitled = form.title.trim() ? form.title.trim().length >= MIN_TITLE : isDraft;
  const isPlaced = !placeProblem(form.place) && (isDraft || locationOf(form.place) !== null);
  return {
    ...form,
    title: isTitled ? form.title : saved.title,
    when,
    place: isPlaced ? form.place : saved.place,
    tickets: form.tickets.flatMap((ticket) => {
      const before = saved.tickets.find(({ id }) => id === ticket.id);
      return ticketProblem(ticket, form.tickets) ? (before ?? []) : ticket;
    }),
  };
}

/** Returns an event as services take it: what is empty is cleared, where it can be. */
export function eventBody(form: Form, status: string): EventBody {
  const texts = {
    title: form.title.trim() || undefined,
    description: form.description.trim() ? form.description : undefined,
    location: locationOf(form.place) ?? undefined,
  };
  const clearable = status === "DRAFT" ? CLEARABLE : (["description"] as const);
  return {
    status,
    ...texts,
    clear: clearable.filter((name) => texts[name] === undefined),
    ...instants(form.when),
    timeZone: form.when.timeZone,
    tags: form.tags,
    collaboratorIds: form.collaborators,
  };
}

export function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

export interface TicketChanges {
  made: TicketFields[];
  changed: TicketFields[];
  removed: TicketFields[];
}

/** Returns which types are to be made, changed and removed; a name is changed by doing it anew. */
export function ticketChanges(saved: Form, form: Form): TicketChanges {
  const before = new Map(saved.tickets.map((ticket) => [ticket.id, ticket]));
  const isKept = (ticket: TicketFields) =>
    before.has(ticket.id) && before.get(ticket.id)?.name.trim() === ticket.name.trim();
  const kept = form.tickets.filter(isKept);
  const ids = new Set(kept.map(({ id }) => id));
  const bodyIn = ({ when, currency }: Form, ticket?: TicketFields) =>
    ticket && ticketBody(ticket, when, currency);
  return {
    made: form.tickets.filter((ticket) => !isKept(ticket)),
    changed: kept.filter(
      (ticket) => !isSame(bodyIn(form, ticket), bodyIn(saved, before.get(ticket.id))),
    ),
    removed: saved.tickets.filter(({ id }) => !ids.has(id)),
  };
}

/** Returns what is saved now with what somebody had changed of an earlier state of it. */
export function merged(current: Form, earlier: Form, typed: Form): Form {
  const result = { ...current, ...changedFields(earlier, typed) };
  const tickets = typed.tickets.flatMap((ticket) => {
    const [was, is] = [earlier, current].map((one) =>
      one.tickets.find(({ id }) => id === ticket.id),
    );
    if (!was || was.name.trim() !== ticket.name.trim()) return [ticket];
    // What was withdrawn elsewhere does not go on sale again; a name stays as it is being typed.
    return is ? [{ ...is, ...changedFields(was, ticket), key: ticket.key, name: ticket.name }] : [];
  });
  const known = new Set([...earlier.tickets, ...tickets].map(({ id }) => id));
  const others = current.tickets.filter(({ id }) => !known.has(id));
  return { ...result, tickets: [...tickets, ...others] };
}

/** Does what `merged` does for a backup, whose new types may have been saved without an answer. */
export function restored(current: Form, earlier: Form, typed: Form): Form {
  return merged(current, earlier, {
    ...typed,
    tickets: recognized(earlier, typed, current.tickets),
  });
}

function changedFields<T extends object>(earlier: T, later: T): Partial<T> {
  const changes = Object.entries(later).filter(
    ([name, value]) => !isSame(value, earlier[name as keyof T]),
  );
  return Object.fromEntries(changes) as Partial<T>;
}

const OWN_FIELDS = ["title", "description", "when", "place", "tags", "collaborators"] as const;

/** Merges an event's own fields, time and lists by their parts; a place counts whole, with its pin. */
export function mergedEvent(
  current: Form,
  earlier: Form,
  typed: Form,
): Pick<Form, (typeof OWN_FIELDS)[number]> {
  const { title, description, place } = { ...current, ...changedFields(earlier, typed) };
  // The same time reads otherwise once it is stored: an end day that goes without saying is empty.
  const timeOf = ({ when }: Form) => [instants(when), when.timeZone];
  const { when } = isSame(timeOf(current), timeOf(earlier)) ? earlier : current;
  return {
    title,
    description,
    place,
    when: { ...when, ...changedFields(earlier.when, typed.when) },
    tags: mergedList(current.tags, earlier.tags, typed.tags),
    collaborators: mergedList(current.collaborators, earlier.collaborators, typed.collaborators),
  };
}

function mergedList(current: string[], earlier: string[], typed: string[]): string[] {
  const isRemoved = (one: string) =>
    earlier.includes(one) && !(current.includes(one) && typed.includes(one));
  const all = isSame(earlier, typed) ? current : [...new Set([...typed, ...current])];
  return all.filter((one) => !isRemoved(one));
}

/** Returns the fields that a save without an answer has stored, and that were typed anew since. */
export function retyped(stored: Form, tried: Form, form: Form): Partial<Form> {
  const hasArrived = (name: keyof Form) =>
    isSame(eventBody({ ...stored, [name]: tried[name] }, ""), eventBody(stored, ""));
  const names = OWN_FIELDS.filter((name) => !isSame(form[name], tried[name]) && hasArrived(name));
  return Object.fromEntries(names.map((name) => [name, stored[name]]));
}

/** Returns what was saved, with the types that a save without an answer has changed. */
export function withArrived(saved: Form, tried: Form, stored: Form): Form {
  const terms = (ticket?: TicketFields) => ticket && ticketBody(ticket, tried.when, tried.currency);
  const tickets = saved.tickets.map((ticket) => {
    const [sent, found] = [tried, stored].map((one) =>
      one.tickets.find(({ id }) => id === ticket.id),
    );
    return sent && isSame(terms(sent), terms(found)) ? sent : ticket;
  });
  return { ...saved, tickets };
}

/** Returns the types that a save without an answer has made, each with the id that it got. */
export function madeUnanswered(saved: Form, tried: Form, stored: TicketFields[]) {
  const terms = (ticket: TicketFields) =>
    ticketBody({ ...ticket, description: null }, tried.when, tried.currency);
  return ticketChanges(saved, tried).made.flatMap((ticket) => {
    const found = stored.find((one) => isSame(terms(one), terms(ticket)));
    return found && !saved.tickets.some(({ id }) => id === found.id)
      ? [{ ticket, madeId: found.id }]
      : [];
  });
}

/** Returns types with the ids of those that were saved although no answer came. */
function recognized(earlier: Form, typed: Form, saved: TicketFields[]): TicketFields[] {
  const taken = new Set(typed.tickets.map(({ id }) => id));
  const { made } = ticketChanges(earlier, typed);
  return typed.tickets.map((ticket) => {
    // A renamed type is made anew, but only after its old id is withdrawn.
    if (!made.includes(ticket) || saved.some(({ id }) => id === ticket.id)) return ticket;
    const found = saved.find((one) => !taken.has(one.id) && folded(one) === folded(ticket));
    return found ? { ...ticket, id: found.id } : ticket;
  });
}

export const NEEDED = ["poster", "title", "date", "place", "tickets"] as const;
export type Needed = (typeof NEEDED)[number];

/** Returns what an event lacks that is to be published; `now` is in UTC. */
export function missing(form: Form, hasPoster: boolean, now: string, published?: When): Needed[] {
  const { date: start, endDate } = instants(form.when);
  // A published event that keeps its start can be edited until it ends.
  const date = published && instants(published).date === start ? endDate : start;
  const isThere = {
    poster: hasPoster,
    title: form.title.trim().length >= MIN_TITLE,
    date: !whenProblem(form.when) && date !== null && date > now.slice(0, 19),
    place: !placeProblem(form.place) && locationOf(form.place) !== null,
    tickets: form.tickets.every((ticket) => !ticketProblem(ticket, form.tickets)),
  };
  return NEEDED.filter((name) => !isThere[name]);
}

/** What those hear or lose who hold tickets for a public event that is changed. */
export interface Effects {
  isMoved: boolean;
  /** Types that are not sold any more, and whose tickets are paid back. */
  withdrawn: TicketFields[];
}

export function effects(saved: Form, form: Form): Effects {
  const { removed } = ticketChanges(saved, form);
  return {
    isMoved:
      !isSame(instants(saved.when), instants(form.when)) ||
      !isSame(locationOf(saved.place), locationOf(form.place)),
    withdrawn: removed,
  };
}
