/** Beginning with an earlier event: a new draft of it, a week or more later. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { useRouter } from "vue-router";
import { eventBody, formOf, isSame, type Form } from "@/events/editor/form";
import {
  changeTickets,
  makeDraft,
  readTickets,
  resumeDraft,
  setPoster,
  type DraftAttempt,
} from "@/events/editor/saving/store";
import { wallTimeOf } from "@/events/editor/when/wallClock";
import { weeksLater } from "@/events/editor/when/when";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { forgetOwn, keepOwn, own } from "@/kit/ownStorage";
import { source } from "@/kit/pictures";

/** Tells whether an event has a poster of its own. */
export function hasOwnPoster({ poster }: Partial<Event>): boolean {
  return Boolean(poster) && !poster?.includes("/events/default.");
}

export function useDuplicate() {
  const router = useRouter();
  const cache = useQueryCache();
  return useMutation({
    mutation: async (event: Event) => {
      const earlier = formOf(event, await readTickets(event.eventId), "UTC");
      const today = wallTimeOf(new Date().toISOString(), earlier.when.timeZone).day;
      // What was sold early or for a while ended with that night.
      const tickets = earlier.tickets.map((ticket) => ({
        ...ticket,
        ...{ id: "", saleStart: "", saleEnd: "", phases: [] },
      }));
      const form = { ...earlier, when: weeksLater(earlier.when, today), tickets };
      const id = await makeCopy(event.eventId, form);
      try {
        if (hasOwnPoster(event)) await setPoster(id, await picture(event.poster ?? ""));
        const changes = { made: tickets, changed: [], removed: [] };
        await changeTickets(id, changes, form, () => undefined);
      } catch {
        tell(t("editor.duplicatedPartly"), "bad");
      }
      return id;
    },
    onSuccess: async (id) => {
      await cache.invalidateQueries({ key: ["events", "search"] }, false);
      await router.push({ name: "editEvent", params: { id } });
      tell(t("editor.duplicated"));
    },
    onError: () => tell(t("problem.notSaved"), "bad"),
  });
}

/** Returns the id of a new draft; its attempt stays on the device until a good response. */
async function makeCopy(originalId: string, form: Form): Promise<string> {
  const name = `copy:${originalId}`;
  const tried = own<DraftAttempt>(name);
  const isRepeated = tried && isSame(eventBody(tried.form, "DRAFT"), eventBody(form, "DRAFT"));
  let id = isRepeated && (await resumeDraft(tried, true))?.eventId;
  if (!id) {
    const attempt = { form, key: crypto.randomUUID() };
    keepOwn(name, attempt);
    id = await makeDraft(attempt);
  }
  forgetOwn(name);
  return id;
}

async function picture(url: string): Promise<Blob> {
  const answer = await fetch(source(url, 1280));
  if (!answer.ok) throw new Error(`no poster: ${answer.status}`);
  return answer.blob();
}
