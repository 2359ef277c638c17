/** Duplicates an event as a new draft, scheduled one or more weeks later. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { useRouter } from "vue-router";
import { body, ticketing } from "@/api/client";
import { duplicateForm, eventBody, toForm, isEqual, type Form } from "@/events/editor/form";
import {
  saveTicketTypes,
  createDraft,
  fetchRefundPolicy,
  fetchTicketTypes,
  resumeDraft,
  saveRefundPolicy,
  uploadPoster,
  type DraftAttempt,
} from "@/events/editor/saving/requests";
import { toWallTime } from "@/events/editor/schedule/wallClock";
import { fetchEvent, type Event } from "@/events/queries";
import { serverNow } from "@/kit/clock";
import { t } from "@/kit/language";
import { imageUrl } from "@/kit/pictures";
import { showToast } from "@/kit/toasts";
import { removeUserItem, setUserItem, getUserItem } from "@/kit/userStorage";
import { showSaveError } from "@/moderation/errors";

/** Returns whether an event has a poster other than the default image. */
export function hasOwnPoster({ poster }: Partial<Event>): boolean {
  return Boolean(poster) && !poster?.includes("/events/default.");
}

export function useDuplicate() {
  const router = useRouter();
  const cache = useQueryCache();
  return useMutation({
    mutation: async ({ eventId }: Pick<Event, "eventId">) => {
      const [event, types, refundPolicy] = await Promise.all([
        fetchEvent(eventId),
        fetchTicketTypes(eventId),
        fetchRefundPolicy(eventId),
      ]);
      const original = toForm(event, types, "UTC", refundPolicy);
      const today = toWallTime(new Date(serverNow()).toISOString(), original.when.timeZone).day;
      const form = duplicateForm(original, today);
      const id = await createCopy(eventId, form);
      const changes = { created: form.tickets, changed: [], removed: [] };
      const warn = () => showToast(t("editor.duplicatedPartly"), "bad");
      if (hasOwnPoster(event)) await copyPoster(event.poster ?? "", id).catch(warn);
      await saveTicketTypes(id, changes, form, () => undefined).catch(warn);
      if (types.length) await copySaleSettings(eventId, id).catch(warn);
      if (types.length && refundPolicy.length) await saveRefundPolicy(id, refundPolicy).catch(warn);
      return id;
    },
    onSuccess: async (id) => {
      await cache.invalidateQueries({ key: ["events", "search"] }, false);
      await router.push({ name: "editEvent", params: { id } });
      showToast(t("editor.duplicated"));
    },
    onError: (error) => showSaveError(error),
  });
}

/** Creates the draft and returns its ID. The attempt is stored so that a retry reuses its key. */
async function createCopy(originalId: string, form: Form): Promise<string> {
  const storageKey = `copy:${originalId}`;
  const previousAttempt = getUserItem<DraftAttempt>(storageKey);
  const isRetry =
    previousAttempt && isEqual(eventBody(previousAttempt.form, "DRAFT"), eventBody(form, "DRAFT"));
  let id = isRetry && (await resumeDraft(previousAttempt, true))?.eventId;
  if (!id) {
    const attempt = { form, key: crypto.randomUUID() };
    setUserItem(storageKey, attempt);
    id = await createDraft(attempt);
  }
  removeUserItem(storageKey);
  return id;
}

async function copyPoster(url: string, targetId: string): Promise<void> {
  const response = await fetch(imageUrl(url, 1280));
  if (!response.ok) throw new Error(`poster download failed: ${response.status}`);
  await uploadPoster(targetId, await response.blob());
}

/** Copies the sale settings, unless they have their default values. */
async function copySaleSettings(sourceId: string, targetId: string): Promise<void> {
  const { buyerLimit, capacity, allowsTransfers, allowsResale } = await body(
    ticketing.GET("/events/{event_id}", { params: { path: { event_id: sourceId } } }),
  );
  const params = { path: { event_id: targetId } };
  // Unlike the default limit, a stored one also applies to ticket types with a higher limit.
  if (buyerLimit) {
    await body(ticketing.PUT("/events/{event_id}/buyer-limit", { params, body: { buyerLimit } }));
  }
  if (capacity) {
    await body(ticketing.PUT("/events/{event_id}/capacity", { params, body: { capacity } }));
  }
  if (allowsTransfers === false) {
    const options = { params, body: { allowsTransfers } };
    await body(ticketing.PUT("/events/{event_id}/transfer-policy", options));
  }
  if (allowsResale === false) {
    const options = { params, body: { allowsResale } };
    await body(ticketing.PUT("/events/{event_id}/resale-policy", options));
  }
}
