/** Beginning with an earlier event: a new draft of it, a week or more later. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { useRouter } from "vue-router";
import { formOf, type Form } from "@/events/editor/form";
import {
  changeTickets,
  findUntouchedDraft,
  makeDraft,
  readTickets,
  setPoster,
} from "@/events/editor/saving/store";
import { wallTimeOf } from "@/events/editor/when/wallClock";
import { weeksLater } from "@/events/editor/when/when";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { source } from "@/kit/pictures";

/** Tells whether an event has a poster of its own. */
export function hasOwnPoster({ poster }: Partial<Event>): boolean {
  return Boolean(poster) && !poster?.includes("/events/default.");
}

export function useDuplicate() {
  const router = useRouter();
  const cache = useQueryCache();
  // When a copy was asked for without a good response, by the id of its original.
  const triedAt = new Map<string, number>();

  async function makeCopy(originalId: string, form: Form): Promise<string> {
    const at = triedAt.get(originalId);
    const lost = at && (await findUntouchedDraft({ form, at }));
    triedAt.set(originalId, at ?? Date.now());
    // An original that is a fresh draft can look just like its copy.
    const id = lost && lost !== originalId ? lost : await makeDraft(form);
    triedAt.delete(originalId);
    return id;
  }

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

async function picture(url: string): Promise<Blob> {
  const answer = await fetch(source(url, 1280));
  if (!answer.ok) throw new Error(`no poster: ${answer.status}`);
  return answer.blob();
}
