/** The event form model: conversion to and from the API, validation and three-way merging. */
import type { components } from "@/api/types/events";
import { actBody, hasName, toActFields, type ActFields } from "@/events/editor/lineup/lineup";
import { sortedTiers, validatePolicy, type Tier } from "@/events/editor/refunds/policy";
import {
  nightOf,
  toUtcRange,
  toSchedule,
  moveToFutureWeek,
  validateSchedule,
  type Schedule,
} from "@/events/editor/schedule/schedule";
import {
  normalizedName,
  ticketBody,
  toTicketFields,
  validateTicket,
  type TicketFields,
  type TicketType,
} from "@/events/editor/tickets/tickets";
import {
  formatAddress,
  toLocation,
  toPlace,
  validatePlace,
  type Place,
} from "@/events/editor/venue/place";
import type { Event } from "@/events/queries";
import { searchKey } from "@/kit/language";

export interface Form {
  title: string;
  description: string;
  when: Schedule;
  place: Place;
  lineup: ActFields[];
  minimumAge: number | null;
  lastEntry: string;
  dressCode: string;
  accessibility: string;
  unlisted: boolean;
  tags: string[];
  collaborators: string[];
  currency: string;
  tickets: TicketFields[];
  refundPolicy: Tier[];
}
type EventBody = components["schemas"]["EventInput"];

const MIN_TITLE = 3;
const OPTIONAL = ["description", "minimumAge", "lastEntry", "dressCode", "accessibility"] as const;
const OPTIONAL_IN_DRAFT = ["title", "location", ...OPTIONAL] as const;

/** Converts an event and its ticket types to form values. Missing fields get defaults. */
export function toForm(
  event: Partial<Event>,
  types: TicketType[],
  defaultZone: string,
  refundPolicy: Tier[] = [],
): Form {
  const when = toSchedule(event, defaultZone);
  return {
    title: event.title ?? "",
    description: event.description ?? "",
    when,
    place: toPlace(event.location),
    lineup: (event.lineup ?? []).map(toActFields),
    minimumAge: event.minimumAge ?? null,
    lastEntry: event.lastEntry ?? "",
    dressCode: event.dressCode ?? "",
    accessibility: event.accessibility ?? "",
    unlisted: event.unlisted ?? false,
    tags: event.tags ?? [],
    collaborators: [...(event.collaboratorIds ?? []), ...(event.invitedIds ?? [])],
    currency: types[0]?.currency ?? "EUR",
    tickets: types.map((type) => toTicketFields(type, when)),
    refundPolicy: sortedTiers(refundPolicy),
  };
}

/** Returns the form of a duplicate in a week after `today`. The server copies the ticket types. */
export function duplicateForm(original: Form, today: string): Form {
  return { ...original, when: moveToFutureWeek(original.when, today), tickets: [] };
}

/** Returns the form with each invalid field replaced by its last saved value. */
export function saveableForm(form: Form, saved: Form, isDraft: boolean): Form {
  const when = validateSchedule(form.when) ? saved.when : form.when;
  // Only a draft may have an empty title or venue.
  const isTitleValid = form.title.trim() ? form.title.trim().length >= MIN_TITLE : isDraft;
  const isPlaceValid = !validatePlace(form.place) && (isDraft || toLocation(form.place) !== null);
  const tickets = form.tickets.flatMap((ticket) => {
    const before = saved.tickets.find(({ id }) => id === ticket.id);
    return validateTicket(ticket, form.tickets, form.currency) ? (before ?? []) : ticket;
  });
  // The ticketing service may not know a new draft until its first ticket type is saved.
  const canSavePolicy = tickets.length > 0 || saved.refundPolicy.length > 0;
  const isPolicyValid = canSavePolicy && !validatePolicy(form.refundPolicy);
  return {
    ...form,
    title: isTitleValid ? form.title : saved.title,
    when,
    place: isPlaceValid ? form.place : saved.place,
    lineup: form.lineup.filter(hasName),
    tickets,
    refundPolicy: isPolicyValid ? form.refundPolicy : saved.refundPolicy,
  };
}

/** Builds the request body for an event. Empty optional fields are listed in `clear`. */
export function eventBody(form: Form, status: string): EventBody {
  const values = {
    title: form.title.trim() || undefined,
    description: form.description.trim() ? form.description : undefined,
    location: toLocation(form.place) ?? undefined,
    minimumAge: form.minimumAge ?? undefined,
    lastEntry: form.lastEntry || undefined,
    dressCode: form.dressCode.trim() || undefined,
    accessibility: form.accessibility.trim() || undefined,
  };
  const clearable = status === "DRAFT" ? OPTIONAL_IN_DRAFT : OPTIONAL;
  return {
    status,
    ...values,
    clear: clearable.filter((name) => values[name] === undefined),
    ...toUtcRange(form.when),
    timeZone: form.when.timeZone,
    lineup: form.lineup.map(actBody),
    unlisted: form.unlisted,
    tags: form.tags,
    collaboratorIds: form.collaborators,
  };
}

export function isEqual(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

export interface TicketChanges {
  created: TicketFields[];
  changed: TicketFields[];
  removed: TicketFields[];
}

/**
 * Returns the ticket types to create, update and delete. A renamed type is deleted and re-created.
 */
export function ticketChanges(saved: Form, form: Form): TicketChanges {
  const before = new Map(saved.tickets.map((ticket) => [ticket.id, ticket]));
  const isRetained = (ticket: TicketFields) =>
    before.has(ticket.id) && before.get(ticket.id)?.name.trim() === ticket.name.trim();
  const retained = form.tickets.filter(isRetained);
  const ids = new Set(retained.map(({ id }) => id));
  const bodyIn = ({ when, currency }: Form, ticket?: TicketFields) =>
    ticket && ticketBody(ticket, when, currency);
  return {
    created: form.tickets.filter((ticket) => !isRetained(ticket)),
    changed: retained.filter(
      (ticket) => !isEqual(bodyIn(form, ticket), bodyIn(saved, before.get(ticket.id))),
    ),
    removed: saved.tickets.filter(({ id }) => !ids.has(id)),
  };
}

/** Three-way merge: applies the user's changes (from `base` to `edited`) to the `current` form. */
export function mergeForms(current: Form, base: Form, edited: Form): Form {
  const result = { ...current, ...changedFields(base, edited) };
  const tickets = edited.tickets.flatMap((ticket) => {
    const [baseTicket, currentTicket] = [base, current].map((form) =>
      form.tickets.find(({ id }) => id === ticket.id),
    );
    if (!baseTicket || baseTicket.name.trim() !== ticket.name.trim()) return [ticket];
    // Do not restore a ticket type deleted elsewhere. Keep the name exactly as typed.
    return currentTicket
      ? [
          {
            ...currentTicket,
            ...changedFields(baseTicket, ticket),
            key: ticket.key,
            name: ticket.name,
          },
        ]
      : [];
  });
  const knownIds = new Set([...base.tickets, ...tickets].map(({ id }) => id));
  const others = current.tickets.filter(({ id }) => !knownIds.has(id));
  return { ...result, tickets: [...tickets, ...others] };
}

/** Merges a local backup into the current form, without duplicating ticket types already saved. */
export function restoreBackup(current: Form, base: Form, edited: Form): Form {
  return mergeForms(current, base, {
    ...edited,
    tickets: withRecoveredIds(base, edited, current.tickets),
  });
}

function changedFields<T extends object>(base: T, edited: T): Partial<T> {
  const changes = Object.entries(edited).filter(
    ([name, value]) => !isEqual(value, base[name as keyof T]),
  );
  return Object.fromEntries(changes) as Partial<T>;
}

const EVENT_FIELDS = [
  ...OPTIONAL,
  "title",
  "when",
  "place",
  "lineup",
  "unlisted",
  "tags",
  "collaborators",
] as const;

/**
 * Three-way merge of all event fields except tickets.
 *
 * The schedule, tags and collaborators are merged item by item, and other fields as single values.
 */
export function mergeEventFields(
  current: Form,
  base: Form,
  edited: Form,
): Pick<Form, (typeof EVENT_FIELDS)[number]> {
  const merged = { ...current, ...changedFields(base, edited) };
  // Compare UTC times, because saving normalizes the fields (an implied end date becomes empty).
  const timeOf = ({ when }: Form) => [toUtcRange(when), when.timeZone];
  const { when } = isEqual(timeOf(current), timeOf(base)) ? base : current;
  return {
    title: merged.title,
    description: merged.description,
    place: merged.place,
    lineup: merged.lineup,
    minimumAge: merged.minimumAge,
    lastEntry: merged.lastEntry,
    dressCode: merged.dressCode,
    accessibility: merged.accessibility,
    unlisted: merged.unlisted,
    when: { ...when, ...changedFields(base.when, edited.when) },
    tags: mergeLists(current.tags, base.tags, edited.tags),
    collaborators: mergeLists(current.collaborators, base.collaborators, edited.collaborators),
  };
}

function mergeLists(current: string[], base: string[], edited: string[]): string[] {
  const isRemoved = (item: string) =>
    base.includes(item) && !(current.includes(item) && edited.includes(item));
  const all = isEqual(base, edited) ? current : [...new Set([...edited, ...current])];
  return all.filter((item) => !isRemoved(item));
}

/** Returns the stored values of fields that an unconfirmed save wrote and the user then edited. */
export function fieldsEditedSinceAttempt(stored: Form, attempted: Form, form: Form): Partial<Form> {
  const wasStored = (name: keyof Form) =>
    isEqual(eventBody({ ...stored, [name]: attempted[name] }, ""), eventBody(stored, ""));
  const names = EVENT_FIELDS.filter(
    (name) => !isEqual(form[name], attempted[name]) && wasStored(name),
  );
  return Object.fromEntries(names.map((name) => [name, stored[name]]));
}

/** Returns `saved` plus the ticket type updates that the server applied in an unconfirmed save. */
export function withAppliedTicketChanges(saved: Form, attempted: Form, stored: Form): Form {
  const bodyOf = (ticket?: TicketFields) =>
    ticket && ticketBody(ticket, attempted.when, attempted.currency);
  const tickets = saved.tickets.map((ticket) => {
    const [sent, storedTicket] = [attempted, stored].map((form) =>
      form.tickets.find(({ id }) => id === ticket.id),
    );
    return sent && isEqual(bodyOf(sent), bodyOf(storedTicket)) ? sent : ticket;
  });
  return { ...saved, tickets };
}

/** Returns the ticket types that an unconfirmed save created, with their server IDs. */
export function findCreatedTickets(saved: Form, attempted: Form, stored: TicketFields[]) {
  const bodyOf = (ticket: TicketFields) =>
    ticketBody({ ...ticket, description: null }, attempted.when, attempted.currency);
  return ticketChanges(saved, attempted).created.flatMap((ticket) => {
    const storedTicket = stored.find((candidate) => isEqual(bodyOf(candidate), bodyOf(ticket)));
    return storedTicket && !saved.tickets.some(({ id }) => id === storedTicket.id)
      ? [{ ticket, createdId: storedTicket.id }]
      : [];
  });
}

/** Fills in the IDs of ticket types whose create response was lost, matching them by name. */
function withRecoveredIds(base: Form, edited: Form, saved: TicketFields[]): TicketFields[] {
  const usedIds = new Set(edited.tickets.map(({ id }) => id));
  const { created } = ticketChanges(base, edited);
  return edited.tickets.map((ticket) => {
    // A renamed ticket type cannot have been re-created while its old ID still exists.
    if (!created.includes(ticket) || saved.some(({ id }) => id === ticket.id)) return ticket;
    const storedTicket = saved.find(
      (candidate) =>
        !usedIds.has(candidate.id) && normalizedName(candidate) === normalizedName(ticket),
    );
    return storedTicket ? { ...ticket, id: storedTicket.id } : ticket;
  });
}

export const REQUIREMENTS = [
  "poster",
  "title",
  "date",
  "place",
  "tickets",
  "refundPolicy",
  "lineup",
] as const;
export type Requirement = (typeof REQUIREMENTS)[number];

/** Returns the publishing requirements that the form does not meet. `now` is an ISO time in UTC. */
export function unmetRequirements(
  form: Form,
  hasPoster: boolean,
  now: string,
  published?: Schedule,
): Requirement[] {
  const { date: start, endDate } = toUtcRange(form.when);
  // A published event that keeps its start can be edited until it ends.
  const date = published && toUtcRange(published).date === start ? endDate : start;
  const isMet = {
    poster: hasPoster,
    title: form.title.trim().length >= MIN_TITLE,
    date: !validateSchedule(form.when) && date !== null && date > now.slice(0, 19),
    place: !validatePlace(form.place) && toLocation(form.place) !== null,
    tickets: form.tickets.every((ticket) => !validateTicket(ticket, form.tickets, form.currency)),
    refundPolicy: !validatePolicy(form.refundPolicy),
    lineup: form.lineup.every(hasName),
  };
  return REQUIREMENTS.filter((name) => !isMet[name]);
}

/** How changes to a published event affect its ticket holders. */
export interface ChangeImpact {
  isMoved: boolean;
  /** Whether buyers may withdraw with a full refund. */
  allowsWithdrawal: boolean;
  /** The removed ticket types, whose sold tickets will be refunded. */
  withdrawn: TicketFields[];
}

export function changeImpact(saved: Form, form: Form): ChangeImpact {
  const { removed } = ticketChanges(saved, form);
  return {
    isMoved:
      !isEqual(toUtcRange(saved.when), toUtcRange(form.when)) ||
      !isEqual(toLocation(saved.place), toLocation(form.place)),
    allowsWithdrawal: isOtherNightOrVenue(saved, form) || hasStricterEntry(saved, form),
    withdrawn: removed,
  };
}

/** Approximates `stricter_entry_field` in services/contracts/moves.py, ignoring a new start. */
function hasStricterEntry(saved: Form, form: Form): boolean {
  // Times before 06:00 are at the end of the night.
  const sortKey = (time: string) => `${Number(time < "06:00")} ${time}`;
  if ((form.minimumAge ?? 0) > (saved.minimumAge ?? 0)) return true;
  if (!form.lastEntry) return false;
  return !saved.lastEntry || sortKey(form.lastEntry) < sortKey(saved.lastEntry);
}

const METRES_PER_DEGREE = 111_320;
const MAX_PIN_CORRECTION_METRES = 1_000;

/** Returns whether the map pin has moved by more than a correction. A missing pin has not moved. */
function isPinFar(saved: Form, form: Form): boolean {
  const from = toLocation(saved.place);
  const to = toLocation(form.place);
  const latitude = from?.lat ?? NaN;
  const north = (to?.lat ?? NaN) - latitude;
  const east = ((to?.lon ?? NaN) - (from?.lon ?? NaN)) * Math.cos((latitude * Math.PI) / 180);
  return Math.hypot(north, east) * METRES_PER_DEGREE > MAX_PIN_CORRECTION_METRES;
}

/** Mirrors `is_move` in services/contracts/moves.py, which decides whether buyers may withdraw. */
function isOtherNightOrVenue(saved: Form, form: Form): boolean {
  const differs = (before: string, after: string) =>
    Boolean(before && after) && searchKey(before) !== searchKey(after);
  const addressOf = ({ place }: Form) => formatAddress(toLocation(place) ?? {});
  if (differs(nightOf(saved.when), nightOf(form.when))) return true;
  if ((saved.place.name || saved.place.road) && isPinFar(saved, form)) return true;
  return addressOf(saved) && addressOf(form)
    ? differs(addressOf(saved), addressOf(form))
    : differs(saved.place.name, form.place.name);
}
