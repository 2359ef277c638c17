/** Duplicates an event as a new draft, scheduled one or more weeks later. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { useRouter } from "vue-router";
import { eventBody, toForm, isEqual, type Form } from "@/events/editor/form";
import {
  saveTicketTypes,
  createDraft,
  fetchTicketTypes,
  resumeDraft,
  uploadPoster,
  type DraftAttempt,
} from "@/events/editor/saving/requests";
import { moveToFutureWeek } from "@/events/editor/schedule/schedule";
import { toWallTime } from "@/events/editor/schedule/wallClock";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";
import { imageUrl } from "@/kit/pictures";
import { showToast } from "@/kit/toasts";
import { removeUserItem, setUserItem, getUserItem } from "@/kit/userStorage";

/** Returns whether an event has a poster other than the default image. */
export function hasOwnPoster({ poster }: Partial<Event>): boolean {
  return Boolean(poster) && !poster?.includes("/events/default.");
}

export function useDuplicate() {
  const router = useRouter();
  const cache = useQueryCache();
  return useMutation({
    mutation: async (event: Event) => {
      const original = toForm(event, await fetchTicketTypes(event.eventId), "UTC");
      const today = toWallTime(new Date().toISOString(), original.when.timeZone).day;
      // Drop sale periods and price phases, because their dates belong to the original event.
      const tickets = original.tickets.map((ticket) => ({
        ...ticket,
        ...{ id: "", saleStart: "", saleEnd: "", phases: [] },
      }));
      const form = { ...original, when: moveToFutureWeek(original.when, today), tickets };
      const id = await createCopy(event.eventId, form);
      try {
        if (hasOwnPoster(event)) await uploadPoster(id, await fetchPoster(event.poster ?? ""));
        const changes = { created: tickets, changed: [], removed: [] };
        await saveTicketTypes(id, changes, form, () => undefined);
      } catch {
        showToast(t("editor.duplicatedPartly"), "bad");
      }
      return id;
    },
    onSuccess: async (id) => {
      await cache.invalidateQueries({ key: ["events", "search"] }, false);
      await router.push({ name: "editEvent", params: { id } });
      showToast(t("editor.duplicated"));
    },
    onError: () => showToast(t("problem.notSaved"), "bad"),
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

async function fetchPoster(url: string): Promise<Blob> {
  const response = await fetch(imageUrl(url, 1280));
  if (!response.ok) throw new Error(`poster download failed: ${response.status}`);
  return response.blob();
}
