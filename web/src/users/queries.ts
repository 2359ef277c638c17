/** Queries for user profiles. */
import { useQuery } from "@pinia/colada";
import { body, users } from "@/api/client";
import type { components } from "@/api/types/users";

export type User = components["schemas"]["UserView"];

/** Queries a user's profile. The query is disabled while the ID is empty. */
export function useUser(id: () => string) {
  return useQuery({
    key: () => ["users", id()],
    query: () => body(users.GET("/{user_id}", { params: { path: { user_id: id() } } })),
    enabled: () => id() !== "",
  });
}
