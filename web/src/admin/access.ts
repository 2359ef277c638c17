/** The router guard of the admin area. The services check every request themselves. */
import type { RouteLocationNormalized, RouteLocationRaw } from "vue-router";
import { hasSecondFactor, isAdministrator, session } from "@/users/session";

/** Redirects users without the admin role, and administrators without a second factor. */
export function checkAdminAccess(
  to: Pick<RouteLocationNormalized, "name" | "params">,
): true | RouteLocationRaw {
  // Without a token, such as when offline, the roles are unknown. The page shows its request's error.
  if (!session.value?.accessToken) return true;
  const params = { language: to.params.language };
  if (!isAdministrator.value) return { name: "forbidden", params, replace: true };
  if (to.name === "adminSecondFactor")
    return hasSecondFactor.value ? { name: "adminCases", params } : true;
  return hasSecondFactor.value ? true : { name: "adminSecondFactor", params };
}
