/** Requests that list, create and revoke the organization's API keys. */
import { useQuery } from "@pinia/colada";
import { body, users } from "@/api/client";
import type { components } from "@/api/types/users";
import { organizerId } from "@/teams/acting";

export type ApiKey = components["schemas"]["ApiKeyView"];
type ApiKeyInput = components["schemas"]["ApiKeyInput"];

const KEYS = "/organizations/{organization_id}/api-keys";

function path() {
  return { organization_id: organizerId.value };
}

export function useApiKeys() {
  return useQuery({
    key: () => ["team", organizerId.value, "api keys"],
    query: () => body(users.GET(KEYS, { params: { path: path() } })),
    staleTime: 0,
  });
}

export function createApiKey(input: ApiKeyInput) {
  return body(users.POST(KEYS, { params: { path: path() }, body: input }));
}

export function revokeApiKey({ id }: ApiKey) {
  return body(users.DELETE(`${KEYS}/{key_id}`, { params: { path: { ...path(), key_id: id } } }));
}
