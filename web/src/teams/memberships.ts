/** The signed-in user's teams, and the one whose workspace the user has chosen. */
import { shallowRef, watch } from "vue";
import { body, users } from "@/api/client";
import { getUserItem, removeUserItem, setUserItem } from "@/kit/userStorage";
import type { Membership } from "@/teams/acting";
import { hasSecondFactor, userId } from "@/users/session";

// The choice is stored, because a phone's camera app opens a new tab for each ticket.
const STORAGE_KEY = "team";

/** The chosen team, or `null` if the user works for their own account. */
export const selectedTeam = shallowRef<Membership | null>(null);

watch(userId, (id) => (selectedTeam.value = id ? getUserItem<Membership>(STORAGE_KEY) : null), {
  immediate: true,
  flush: "sync",
});

/** Returns whether a team requires a second factor, and this session has none. */
export function lacksSecondFactor({ requiresSecondFactor }: Membership): boolean {
  return requiresSecondFactor && !hasSecondFactor.value;
}

export function selectTeam(membership: Membership | null): void {
  selectedTeam.value = membership;
  if (membership) setUserItem(STORAGE_KEY, membership);
  else removeUserItem(STORAGE_KEY);
}

/** Fetches the user's memberships. Updates the chosen team, or clears it if the user has left. */
export async function fetchMemberships(): Promise<Membership[]> {
  const id = selectedTeam.value?.organizationId;
  const { memberships } = await body(users.GET("/memberships"));
  if (id && id === selectedTeam.value?.organizationId)
    selectTeam(memberships.find(({ organizationId }) => organizationId === id) ?? null);
  return memberships;
}
