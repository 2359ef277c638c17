/** What team members leave behind: co-hosts, devices, links, codes and guests. */
import { useQuery } from "@pinia/colada";
import { body, events, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { organizerId } from "@/teams/acting";
import type { Member } from "@/workspace/team/queries";

export type Leftover = components["schemas"]["LeftoverView"];
type Action = "keep" | "revoke";

const PATH = "/organizations/{organization_id}/leftovers";
const ROLES_THAT_ADD_NOTHING = ["finance", "scanner"];

export function leftoverKey({ kind, id, addedBy }: Leftover): string {
  return [kind, id, addedBy].join(":");
}

/** Lists the items of one member, or else those of all users who have lost their access. */
export function useLeftovers(member?: Member) {
  return useQuery({
    key: () => ["leftovers", organizerId.value, member?.userId ?? ""],
    query: async () => {
      const path = { organization_id: organizerId.value };
      const params = { path, query: { memberId: member?.userId } };
      const lists = await Promise.all([
        body(events.GET(PATH, { params })),
        body(ticketing.GET(PATH, { params })),
      ]);
      const items = lists.flatMap((list) => list.items);
      const hidesUnknown = ROLES_THAT_ADD_NOTHING.includes(member?.role ?? "");
      return {
        items: items.filter((item) => item.addedBy || item.id === member?.userId || !hidesUnknown),
        hasMore: lists.some((list) => list.hasMore),
      };
    },
    staleTime: 0,
    gcTime: 0,
  });
}

/** Returns whether to revoke an item by default. One with no known author may be a colleague's. */
export function isPreselected(item: Leftover, member?: Member): boolean {
  return item.givesAccess && (Boolean(item.addedBy) || item.id === member?.userId);
}

/** Applies one action to all items. Resolves to false if any of them failed. */
export async function decideAll(items: Leftover[], action: Action): Promise<boolean> {
  let isComplete = true;
  for (const item of items) {
    try {
      while (await decide(item, action));
    } catch {
      isComplete = false;
    }
  }
  return isComplete;
}

/** Resolves to whether the item has more records than one request handles. */
async function decide({ kind, id, addedBy, count }: Leftover, action: Action): Promise<boolean> {
  const params = { path: { organization_id: organizerId.value } };
  const options = { params, body: { kind, id, addedBy: addedBy ?? null, count, action } };
  const result = await (kind === "co-host"
    ? body(events.POST(`${PATH}/decisions`, options))
    : body(ticketing.POST(`${PATH}/decisions`, options)));
  return result.hasMore;
}
