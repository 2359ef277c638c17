/** Changing one's own account and profile: shown at once, and taken back if it is not saved. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { toRaw } from "vue";
import { body, queuedForUser, users } from "@/api/client";
import type { components } from "@/api/types/users";
import { changed, session, userId } from "@/users/session";

type Schemas = components["schemas"];
export interface Change {
  account?: Partial<Schemas["AccountChange"]>;
  profile?: Partial<Schemas["ProfileChange"]>;
}

async function save({ account, profile }: Change): Promise<void> {
  const params = { path: { user_id: userId.value } };
  // The service replaces everything, and another device may have changed the rest.
  const now = await body(users.GET("/{user_id}", { params }));
  const accountDTO = {
    darkMode: now.account.darkMode ?? false,
    language: now.account.language ?? "en",
    birthDate: now.account.birthDate,
    gender: now.account.gender,
    interests: now.account.interests,
    ...account,
  };
  const { name, bio, contacts } = now.profile;
  const profileDTO = { name, bio, contacts, ...profile };
  await body(users.PUT("/{user_id}", { params, body: { accountDTO, profileDTO } }));
}

/** Changes some values and leaves the others as they are. */
export function useAccountChange() {
  const cache = useQueryCache();
  return useMutation({
    mutation: (change: Change) => queuedForUser("account", () => save(change)),
    onMutate: ({ account, profile }: Change) => {
      const before = session.value;
      if (!before) return { before };
      changed({
        account: { ...before.account, ...account },
        profile: { ...before.profile, ...profile },
      });
      return { before };
    },
    onError: (_error, { account, profile }, { before }) => {
      const now = session.value;
      if (!before || now?.id !== before.id) return;
      changed({
        account: undone(now.account, before.account, account),
        profile: undone(now.profile, before.profile, profile),
      });
    },
    onSettled: () =>
      cache.invalidateQueries({ key: ["users", userId.value] }).catch(() => undefined),
  });
}

/** Returns values without one change; what later changes have set stays. */
function undone<T extends object>(now: T, before: T, change: object = {}): T {
  const own = Object.entries(change).filter(
    ([name, value]) => toRaw(now[name as keyof T]) === toRaw(value),
  );
  return { ...now, ...Object.fromEntries(own.map(([name]) => [name, before[name as keyof T]])) };
}
