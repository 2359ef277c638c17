/** Saves the event form: drafts automatically, and published events when the user confirms. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { computed, onScopeDispose, reactive, ref, shallowRef, watch } from "vue";
import { ApiError } from "@/api/errors";
import { enqueue } from "@/api/queue";
import * as content from "@/events/editor/form";
import type { Form } from "@/events/editor/form";
import type { Tier } from "@/events/editor/refunds/policy";
import { deleteBackup, saveBackup, loadBackup } from "@/events/editor/saving/backup";
import * as store from "@/events/editor/saving/requests";
import {
  toTicketFields,
  type TicketFields,
  type TicketType,
} from "@/events/editor/tickets/tickets";
import { fetchEvent, type Event } from "@/events/queries";
import { t } from "@/kit/language";
import { bustImageCache } from "@/kit/pictures";
import { deviceTimeZone } from "@/kit/time";
import { showToast } from "@/kit/toasts";

const AUTOSAVE_DELAY_MS = 1_000;
const RETRY_MS = 4_000;
const MAX_RETRY_MS = 60_000;

export interface EditorData {
  event: Partial<Event>;
  types: TicketType[];
  refundPolicy?: Tier[];
}

export type SaveState = "new" | "saved" | "partly" | "saving" | "changed" | "failed" | "refused";

export function useSaving({ event, types, refundPolicy: tiers }: EditorData) {
  const id = ref(event.eventId ?? "");
  const status = ref(event.status ?? "DRAFT");
  const saved = shallowRef(content.toForm(event, types, deviceTimeZone(), tiers));
  const backup = loadBackup(id.value);
  const form = reactive(
    copy(backup ? content.restoreBackup(saved.value, backup.base, backup.edited) : saved.value),
  ) as Form;
  const picture = shallowRef<Blob | null>(null);
  const isDiscarded = ref(false);
  const failure = shallowRef<ApiError | null>(null);
  const isOutcomeUnknown = ref(false);
  const cache = useQueryCache();
  const { mutateAsync, isLoading } = useMutation({ mutation: saveAll });

  const isDraft = computed(() => status.value === "DRAFT");
  const saveable = computed(() => content.saveableForm(form, saved.value, isDraft.value));
  const hasChangesToSave = computed(
    () => picture.value !== null || !content.isEqual(saveable.value, saved.value),
  );
  // An unconfirmed save may have changed the server's values, even if the form equals `saved`.
  const isFullySaved = computed(
    () =>
      isDiscarded.value ||
      (!isOutcomeUnknown.value && !hasChangesToSave.value && content.isEqual(form, saved.value)),
  );
  const state = computed<SaveState>(() => {
    if (failure.value && !failure.value.isTransient) return "refused";
    // Only drafts are retried automatically.
    if (failure.value) return isDraft.value ? "failed" : "changed";
    if (isLoading.value) return "saving";
    if (!id.value && !hasContent()) return "new";
    if (hasChangesToSave.value) return isDraft.value ? "saving" : "changed";
    return isFullySaved.value ? "saved" : "partly";
  });

  let timer = 0;
  let retryDelay = RETRY_MS;
  const draftAttempt = shallowRef(backup?.draftAttempt);
  // The last forms sent without a success response. The server may or may not have stored them.
  let unconfirmedEvent: Form | undefined;
  let unconfirmedTickets: Form | undefined;
  let isPolicyUnconfirmed = false;
  // Saves are queued under a random key, because a new event has no ID yet.
  const queueKey = crypto.randomUUID();

  function hasContent(): boolean {
    return saveable.value.title !== "" || picture.value !== null;
  }

  /** Saves pending changes after any save in progress. Returns whether saving succeeded. */
  function save(targetStatus = status.value): Promise<boolean> {
    clearTimeout(timer);
    return enqueue(queueKey, async () => {
      if (!id.value && !hasContent()) return true;
      if (!hasChangesToSave.value && targetStatus === status.value && !failure.value) return true;
      try {
        await mutateAsync(targetStatus);
        failure.value = null;
        isOutcomeUnknown.value = false;
        retryDelay = RETRY_MS;
      } catch (error) {
        failure.value = error instanceof ApiError ? error : new ApiError(0, String(error));
        isOutcomeUnknown.value ||= failure.value.isOutcomeUnknown;
        if (isDraft.value && failure.value.isTransient)
          scheduleSave(failure.value.retryAfter * 1_000 || retryDelay);
        retryDelay = Math.min(retryDelay * 2, MAX_RETRY_MS);
        return false;
      }
      return true;
    });
  }

  async function saveAll(targetStatus: Event["status"]): Promise<void> {
    const stored = id.value ? await mergeRemoteEvent() : undefined;
    // Never autosave an event that was published elsewhere in the meantime.
    if (targetStatus === "DRAFT" && !isDraft.value)
      return showToast(t("editor.publishedElsewhere"));
    const sent = copy(saveable.value);
    // Updates replace a whole ticket type, so merge first to avoid restoring an outdated price.
    if (unconfirmedTickets || content.ticketChanges(saved.value, sent).changed.length) {
      await mergeRemoteTickets(sent);
    }
    unconfirmedEvent = sent;
    const isStatusChange = targetStatus !== status.value;
    const [before, after] = [saved.value, sent].map((version) =>
      content.eventBody(version, status.value),
    );
    if (!stored) await createEvent(sent);
    else if (!isStatusChange && !content.isEqual(before, after)) {
      await store.updateEvent(stored, sent, targetStatus);
    }
    try {
      if (picture.value) await sendPicture(picture.value);
      await sendTickets(sent);
      await sendRefundPolicy(sent);
    } catch (error) {
      // Record the event fields as saved, so that reverting one of them counts as a change.
      const { tickets, currency, refundPolicy } = saved.value;
      if (!isStatusChange) saved.value = { ...sent, tickets, currency, refundPolicy };
      throw error;
    }
    // Publish last, after the poster and the ticket types are saved.
    if (isStatusChange)
      await store.updateEvent(stored ?? (await fetchEvent(id.value)), sent, targetStatus);
    status.value = targetStatus;
    saved.value = sent;
    unconfirmedEvent = undefined;
    for (const service of ["events", "ticketing"]) {
      await cache.invalidateQueries({ key: [service] }, false);
    }
  }

  /** Fetches the event and merges remote changes into the fields that the user has not edited. */
  async function mergeRemoteEvent(): Promise<Event> {
    const stored = await fetchEvent(id.value);
    const current = content.toForm(stored, [], deviceTimeZone());
    if (unconfirmedEvent)
      saved.value = {
        ...saved.value,
        ...content.fieldsEditedSinceAttempt(current, unconfirmedEvent, form),
      };
    Object.assign(form, copy(content.mergeEventFields(current, saved.value, form)));
    const { tickets, currency, refundPolicy } = saved.value;
    saved.value = { ...current, tickets, currency, refundPolicy };
    if (stored.status === "PUBLISHED") status.value = stored.status;
    return stored;
  }

  async function createEvent(sent: Form): Promise<void> {
    const recovered =
      draftAttempt.value &&
      (await store.resumeDraft(draftAttempt.value, draftAttempt.value === backup?.draftAttempt));
    let createdId = recovered?.eventId ?? "";
    if (recovered) await store.updateEvent(recovered, sent, "DRAFT");
    else {
      draftAttempt.value = { form: sent, key: crypto.randomUUID() };
      createdId = await store.createDraft(draftAttempt.value);
    }
    deleteBackup("");
    id.value = createdId;
    draftAttempt.value = undefined;
  }

  async function sendPicture(sent: Blob): Promise<void> {
    await store.uploadPoster(id.value, sent);
    bustImageCache(id.value);
    if (picture.value === sent) picture.value = null;
  }

  async function sendTickets(sent: Form): Promise<void> {
    unconfirmedTickets = sent;
    await store.saveTicketTypes(
      id.value,
      content.ticketChanges(saved.value, sent),
      sent,
      onTicketSaved,
    );
    unconfirmedTickets = undefined;
  }

  async function sendRefundPolicy({ refundPolicy }: Form): Promise<void> {
    if (!isPolicyUnconfirmed && content.isEqual(refundPolicy, saved.value.refundPolicy)) return;
    isPolicyUnconfirmed = true;
    await store.saveRefundPolicy(id.value, refundPolicy);
    isPolicyUnconfirmed = false;
    saved.value = { ...saved.value, refundPolicy };
  }

  /** Fetches the ticket types and merges changes made elsewhere or by an unconfirmed save. */
  async function mergeRemoteTickets(sent: Form): Promise<void> {
    const storedTypes = await store.fetchTicketTypes(id.value);
    const last = unconfirmedTickets ?? saved.value;
    const tickets = storedTypes.map((type) => toTicketFields(type, last.when));
    for (const { ticket, createdId } of content.findCreatedTickets(saved.value, last, tickets)) {
      for (const row of sent.tickets) if (row.key === ticket.key) row.id = createdId;
      onTicketSaved(ticket, createdId);
    }
    const currency = storedTypes[0]?.currency ?? saved.value.currency;
    // Adopt a currency that was changed elsewhere, because the merged prices are in that currency.
    for (const version of currency === last.currency ? [] : [form, sent]) {
      if (version.currency === saved.value.currency) version.currency = currency;
    }
    // Add remotely created ticket types to the form, or saving would delete and refund them.
    const current = { ...saved.value, tickets, currency };
    const base = content.withAppliedTicketChanges(saved.value, last, current);
    form.tickets = copy(content.mergeForms(current, base, form).tickets);
    sent.tickets = copy(content.mergeForms(current, base, sent).tickets);
    saved.value = current;
  }

  /** Records a saved or deleted ticket type immediately, because the next request may fail. */
  function onTicketSaved(ticket: TicketFields, newId: string): void {
    const others = saved.value.tickets.filter(({ id: savedId }) => savedId !== ticket.id);
    const row = form.tickets.find(({ key }) => key === ticket.key);
    ticket.id = newId;
    if (row && newId) row.id = newId;
    saved.value = { ...saved.value, tickets: newId ? [...others, copy(ticket)] : others };
  }

  function scheduleSave(delay: number): void {
    clearTimeout(timer);
    timer = window.setTimeout(() => void save(), delay);
  }

  function retry(): void {
    if (failure.value && isDraft.value) void save();
  }

  /** Discards the backup of unsaved changes and cancels the scheduled save. */
  function discard(): void {
    clearTimeout(timer);
    deleteBackup(id.value);
    isDiscarded.value = true;
  }

  const formJson = computed(() => JSON.stringify(form));
  watch([formJson, saved, id, draftAttempt], () => {
    if (content.isEqual(form, saved.value)) deleteBackup(id.value);
    else
      saveBackup(id.value, { base: saved.value, edited: form, draftAttempt: draftAttempt.value });
  });
  watch([formJson, picture], () => isDraft.value && scheduleSave(AUTOSAVE_DELAY_MS));
  if (backup && isDraft.value) scheduleSave(AUTOSAVE_DELAY_MS);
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
    hasChangesToSave,
    isFullySaved,
    isRestored: backup !== null,
    save,
    discard,
  };
}

export type Saving = ReturnType<typeof useSaving>;

function copy<T>(value: T): T {
  return JSON.parse(JSON.stringify(value)) as T;
}
