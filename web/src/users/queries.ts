/** Queries for user profiles. */
import { useQuery } from "@pinia/colada";
import { body, users } from "@/api/client";
import { takeEmbeddedResponse } from "@/api/embeddedResponses";
import type { components } from "@/api/types/users";

export type User = components["schemas"]["UserView"];

export function userKey(id: string) {
  return ["users", id];
}

/** Queries a user's profile by ID or `@handle`. The query is disabled while the ID is empty. */
export function useUser(id: () => string) {
  return useQuery({
    key: () => userKey(id()),
    query: () => body(users.GET("/{user_id}", { params: { path: { user_id: id() } } })),
    initialData: () => takeEmbeddedResponse<User>(`/api/users/${id()}`),
    enabled: () => id() !== "",
  });
}
