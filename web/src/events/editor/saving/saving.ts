/** Keeps an event that is being written: drafts by themselves, public ones when told to. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { computed, onScopeDispose, reactive, ref, shallowRef, watch } from "vue";
import { Failure } from "@/api/failure";
import { queued } from "@/api/queue";
import { forget, keep, kept } from "@/events/editor/saving/backup";
import * as content from "@/events/editor/form";
import type { Form } from "@/events/editor/form";
import * as store from "@/events/editor/saving/store";
import { ticketOf, type TicketFields, type TicketType } from "@/events/editor/tickets/tickets";
import { eventOf, type Event } from "@/events/queries";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { noteReplaced } from "@/kit/pictures";
import { ownZone } from "@/kit/time";

const PAUSE_MS = 1_000;
const RETRY_MS = 4_000;
const MAX_RETRY_MS = 60_000;

export interface Start {
  event: Partial<Event>;
  types: TicketType[];
}

export type SaveState = "new" | "saved" | "partly" | "saving" | "changed" | "failed" | "refused";

export function useSaving({ event, types }: Start) {
  const id = ref(event.eventId ?? "");
  const status = ref(event.status ?? "DRAFT");
  const saved = shallowRef(content.formOf(event, types, ownZone()));
  const backup = kept(id.value);
  const form = reactive(
    copy(backup ? content.restored(saved.value, backup.earlier, backup.typed) : saved.value),
  ) as Form;
  const picture = shallowRef<Blob | null>(null);
  const isOver = ref(false);
  const failure = shallowRef<Failure | null>(null);
  const isInDoubt = ref(false);
  const cache = useQueryCache();
  const { mutateAsync, isLoading } = useMutation({ mutation: saveAll });

  const isDraft = computed(() => status.value === "DRAFT");
  const next = computed(() => content.saveable(form, saved.value, isDraft.value));
  const isUnsent = computed(
    () => picture.value !== null || !content.isSame(next.value, saved.value),
  );
  // After a save in doubt, to type the old values again does not bring them back.
  const isWhole = computed(
    () =>
      isOver.value || (!isInDoubt.value && !isUnsent.value && content.isSame(form, saved.value)),
  );
  const state = computed<SaveState>(() => {
    if (failure.value && !failure.value.isTransient) return "refused";
    // Only drafts are tried again by themselves.
    if (failure.value) return isDraft.value ? "failed" : "changed";
    if (isLoading.value) return "saving";
    if (!id.value && !isStarted()) return "new";
    if (isUnsent.value) return isDraft.value ? "saving" : "changed";
    return isWhole.value ? "saved" : "partly";
  });

  let timer = 0;
  let wait = RETRY_MS;
  // An earlier version stored no key: each repetition of its attempt would make a draft.
  const tried = shallowRef(backup?.tried?.key ? backup.tried : undefined);
  // What was last sent without a good answer.
  let triedEvent: Form | undefined;
  let triedTickets: Form | undefined;
  // A new event has no id to queue by.
  const editor = crypto.randomUUID();

  function isStarted(): boolean {
    return next.value.title !== "" || picture.value !== null;
  }

  /** Saves what there is to save, after what is being saved; returns whether that went well. */
  function save(wanted = status.value): Promise<boolean> {
    clearTimeout(timer);
    return queued(editor, async () => {
      if (!id.value && !isStarted()) return true;
      if (!isUnsent.value && wanted === status.value && !failure.value) return true;
      try {
        await mutateAsync(wanted);
        failure.value = null;
        isInDoubt.value = false;
        wait = RETRY_MS;
      } catch (error) {
        failure.value = error instanceof Failure ? error : new Failure(0, String(error));
        isInDoubt.value ||= failure.value.isInDoubt;
        if (isDraft.value && failure.value.isTransient) later(failure.value.wait * 1_000 || wait);
        wait = Math.min(wait * 2, MAX_RETRY_MS);
        return false;
      }
      return true;
    });
  }

  async function saveAll(wanted: string): Promise<void> {
    const stored = id.value ? await catchUp() : undefined;
    // What is public is changed when told to only.
    if (wanted === "DRAFT" && !isDraft.value) return tell(t("editor.publishedElsewhere"));
    const sent = copy(next.value);
    // A type is sent whole: a new quantity must not bring back an old price.
    if (triedTickets || content.ticketChanges(saved.value, sent).changed.length) {
      await catchUpTickets(sent);
    }
    triedEvent = sent;
    const isMove = wanted !== status.value;
    const [before, after] = [saved.value, sent].map((one) => content.eventBody(one, status.value));
    if (!stored) await make(sent);
    else if (!isMove && !content.isSame(before, after)) {
      await store.changeEvent(stored, sent, wanted);
    }
    try {
      if (picture.value) await sendPicture(picture.value);
      await sendTickets(sent);
    } catch (error) {
      // The event itself is saved: to type its old date again has to count as a change.
      const { tickets, currency } = saved.value;
      if (!isMove) saved.value = { ...sent, tickets, currency };
      throw error;
    }
    // Nothing is public before all of it is there.
    if (isMove) await store.changeEvent(stored ?? (await eventOf(id.value)), sent, wanted);
    status.value = wanted;
    saved.value = sent;
    triedEvent = undefined;
    for (const service of ["events", "ticketing"]) {
      await cache.invalidateQueries({ key: [service] }, false);
    }
  }

  /** Takes over what others have changed meanwhile, in fields that were not changed here. */
  async function catchUp(): Promise<Event> {
    const stored = await eventOf(id.value);
    const current = content.formOf(stored, [], ownZone());
    if (triedEvent) saved.value = { ...saved.value, ...content.retyped(current, triedEvent, form) };
    Object.assign(form, copy(content.mergedEvent(current, saved.value, form)));
    const { tickets, currency } = saved.value;
    saved.value = { ...current, tickets, currency };
    if (stored.status === "PUBLISHED") status.value = stored.status;
    return stored;
  }

  async function make(sent: Form): Promise<void> {
    const lost =
      tried.value && (await store.resumeDraft(tried.value, tried.value === backup?.tried));
    let made = lost?.eventId ?? "";
    if (lost) await store.changeEvent(lost, sent, "DRAFT");
    else {
      tried.value = { form: sent, key: crypto.randomUUID() };
      made = await store.makeDraft(tried.value);
    }
    forget("");
    id.value = made;
    tried.value = undefined;
  }

  async function sendPicture(sent: Blob): Promise<void> {
    await store.setPoster(id.value, sent);
    noteReplaced(id.value);
    if (picture.value === sent) picture.value = null;
  }

  async function sendTickets(sent: Form): Promise<void> {
    triedTickets = sent;
    await store.changeTickets(id.value, content.ticketChanges(saved.value, sent), sent, ticketDone);
    triedTickets = undefined;
  }

  /** Takes over what others, or a save without an answer, have made of the types. */
  async function catchUpTickets(sent: Form): Promise<void> {
    const found = await store.readTickets(id.value);
    const last = triedTickets ?? saved.value;
    const tickets = found.map((type) => ticketOf(type, last.when));
    for (const { ticket, madeId } of content.madeUnanswered(saved.value, last, tickets)) {
      for (const row of sent.tickets) if (row.key === ticket.key) row.id = madeId;
      ticketDone(ticket, madeId);
    }
    const currency = found[0]?.currency ?? saved.value.currency;
    // Prices that were changed elsewhere come with their currency.
    for (const one of currency === last.currency ? [] : [form, sent]) {
      if (one.currency === saved.value.currency) one.currency = currency;
    }
    // What was added elsewhere has to be in the form: one that it lacks is withdrawn, and paid back.
    const current = { ...saved.value, tickets, currency };
    const base = content.withArrived(saved.value, last, current);
    form.tickets = copy(content.merged(current, base, form).tickets);
    sent.tickets = copy(content.merged(current, base, sent).tickets);
    saved.value = current;
  }

  /** Notes at once that a type is saved, or gone: the next one may fail. */
  function ticketDone(ticket: TicketFields, newId: string): void {
    const others = saved.value.tickets.filter(({ id: known }) => known !== ticket.id);
    const row = form.tickets.find(({ key }) => key === ticket.key);
    ticket.id = newId;
    if (row && newId) row.id = newId;
    saved.value = { ...saved.value, tickets: newId ? [...others, copy(ticket)] : others };
  }

  function later(pause: number): void {
    clearTimeout(timer);
    timer = window.setTimeout(() => void save(), pause);
  }

  function retry(): void {
    if (failure.value && isDraft.value) void save();
  }

  /** Gives up what is not saved. */
  function end(): void {
    clearTimeout(timer);
    forget(id.value);
    isOver.value = true;
  }

  const text = computed(() => JSON.stringify(form));
  watch([text, saved, id, tried], () => {
    if (content.isSame(form, saved.value)) forget(id.value);
    else keep(id.value, { earlier: saved.value, typed: form, tried: tried.value });
  });
  watch([text, picture], () => isDraft.value && later(PAUSE_MS));
  if (backup && isDraft.value) later(PAUSE_MS);
  window.addEventListener("online", retry);
  onScopeDispose(() => {
    clearTimeout(timer);
    window.removeEventListener("online", retry);
  });

  return {
    id,
    status,
    form,
    saved,
    picture,
    failure,
    state,
    isDraft,
    isUnsent,
    isWhole,
    isRestored: backup !== null,
    save,
    end,
  };
}

export type Saving = ReturnType<typeof useSaving>;

function copy<T>(value: T): T {
  return JSON.parse(JSON.stringify(value)) as T;
}
