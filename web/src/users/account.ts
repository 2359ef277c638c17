/** Optimistic updates to the signed-in user's account and profile. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { toRaw } from "vue";
import { body, queuedForUser, users } from "@/api/client";
import type { components } from "@/api/types/users";
import { updateSession, session, userId } from "@/users/session";

type Schemas = components["schemas"];
export interface Change {
  account?: Partial<Schemas["AccountChange"]>;
  profile?: Partial<Schemas["ProfileChange"]>;
}

/** Updates the given fields of the user's account, or of an organization that the user owns. */
export async function saveAccount({ account, profile }: Change, id = userId.value): Promise<void> {
  const params = { path: { user_id: id } };
  // Read first, because PUT replaces all fields and another device may have changed some.
  const current = await body(users.GET("/{user_id}", { params }));
  const accountDTO = {
    darkMode: current.account.darkMode ?? false,
    language: current.account.language ?? "en",
    birthDate: current.account.birthDate,
    gender: current.account.gender,
    interests: current.account.interests,
    ...account,
  };
  const { name, bio, contacts } = current.profile;
  const profileDTO = { name, bio, contacts, ...profile };
  await body(users.PUT("/{user_id}", { params, body: { accountDTO, profileDTO } }));
}

/** Returns a mutation that updates only the given account and profile fields. */
export function useAccountChange() {
  const cache = useQueryCache();
  return useMutation({
    mutation: (change: Change) => queuedForUser("account", () => saveAccount(change)),
    onMutate: ({ account, profile }: Change) => {
      const previous = session.value;
      if (!previous) return { previous };
      updateSession({
        account: { ...previous.account, ...account },
        profile: { ...previous.profile, ...profile },
      });
      return { previous };
    },
    onError: (_error, { account, profile }, { previous }) => {
      const current = session.value;
      if (!previous || current?.id !== previous.id) return;
      updateSession({
        account: revertChange(current.account, previous.account, account),
        profile: revertChange(current.profile, previous.profile, profile),
      });
    },
    onSettled: () => cache.invalidateQueries({ key: ["users"] }).catch(() => undefined),
  });
}

/** Reverts the fields of a failed change, except those that a later change has overwritten. */
function revertChange<T extends object>(current: T, previous: T, change: object = {}): T {
  const stillApplied = Object.entries(change).filter(
    ([name, value]) => toRaw(current[name as keyof T]) === toRaw(value),
  );
  return {
    ...current,
    ...Object.fromEntries(stillApplied.map(([name]) => [name, previous[name as keyof T]])),
  };
}
