/** Duplicates an event as a new draft, scheduled one or more weeks later. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { useRouter } from "vue-router";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { duplicateForm, eventBody, toForm, isEqual, type Form } from "@/events/editor/form";
import {
  createDraft,
  resumeDraft,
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

export const NO_EXTRAS = {
  includesPromoCodes: false,
  includesPromoters: false,
  includesDoorSettings: false,
};
type Extras = Partial<typeof NO_EXTRAS>;

/** Returns whether an event has a poster other than the default image. */
export function hasOwnPoster({ poster }: Partial<Event>): boolean {
  return Boolean(poster) && !poster?.includes("/events/default.");
}

/** Returns the codes, promoters and door rules that a duplicate of an event can get. */
export function fetchCopyOptions(eventId: string) {
  const params = { path: { event_id: eventId } };
  return body(ticketing.GET("/events/{event_id}/copy-options", { params }));
}

export function useDuplicate() {
  const router = useRouter();
  const cache = useQueryCache();
  return useMutation({
    mutation: async ({ eventId, extras }: { eventId: string; extras?: Extras }) => {
      const event = await fetchEvent(eventId);
      const original = toForm(event, [], "UTC");
      const today = toWallTime(new Date(serverNow()).toISOString(), original.when.timeZone).day;
      const id = await createCopy(eventId, duplicateForm(original, today));
      const warn = () => showToast(t("editor.duplicatedPartly"), "bad");
      await copySetup(eventId, id, extras).catch(warn);
      if (hasOwnPoster(event)) await copyPoster(event.poster ?? "", id).catch(warn);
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

/** Copies the ticket types and settings. The request is idempotent, so a failed one is repeated. */
async function copySetup(sourceEventId: string, targetId: string, extras?: Extras): Promise<void> {
  const options = {
    params: { path: { event_id: targetId } },
    body: { sourceEventId, ...NO_EXTRAS, ...extras },
  };
  const send = () => body(ticketing.PUT("/events/{event_id}/sale-setup", options));
  try {
    await send();
  } catch (error) {
    if (error instanceof ApiError && error.status >= 400 && error.status < 500) throw error;
    await send();
  }
}
