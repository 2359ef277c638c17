/** Sign-ins on Keycloak's page, which checks passkeys and recovery codes and adds second factors. */
import { body, users } from "@/api/client";
import type { components } from "@/api/types/users";
import { language } from "@/kit/language";
import { tabStorage } from "@/kit/storage";

type AuthorizationRequest = components["schemas"]["AuthorizationRequest"];
export type AddedFactor = NonNullable<AuthorizationRequest["add"]>;

const NEXT_KEY = "authorization-next";
/** The `next` value of a window that another tab opened for step-up. It closes afterwards. */
export const CLOSE_WINDOW = "close";

/**
 * Leaves for Keycloak's page. `AuthorizationPage` completes the sign-in and opens `next`.
 * @throws {ApiError} if the sign-in cannot be started.
 */
export async function authorize(next: string, username: string, add?: AddedFactor): Promise<void> {
  const request = { language: language.value, username, add };
  const { url } = await body(users.POST("/session/authorization", { body: request }));
  tabStorage.setItem(NEXT_KEY, next);
  location.assign(url);
}

/** Returns the `next` value that `authorize` stored in this tab. */
export function nextAfterAuthorization(): string {
  return tabStorage.getItem(NEXT_KEY) ?? "/";
}
