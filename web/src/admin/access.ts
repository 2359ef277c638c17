/** The router guard of the admin area. The services check every request themselves. */
import type { RouteLocationNormalized, RouteLocationRaw } from "vue-router";
import { hasSecondFactor, isAdministrator, isStaff, session } from "@/users/session";

const SUPPORT_PAGES = new Set<unknown>(["adminSearch", "adminOrder", "adminAccess"]);

/** Returns whether the signed-in staff member's role can use an admin page. */
export function canOpen(pageName: unknown): boolean {
  return isAdministrator.value || SUPPORT_PAGES.has(pageName);
}

/** Redirects users without the page's role, and staff without a second factor. */
export function checkAdminAccess(
  to: Pick<RouteLocationNormalized, "name" | "params">,
): true | RouteLocationRaw {
  // Without a token, such as when offline, the roles are unknown. The page shows its request's error.
  if (!session.value?.accessToken) return true;
  const params = { language: to.params.language };
  if (!isStaff.value) return { name: "forbidden", params, replace: true };
  if (!hasSecondFactor.value)
    return to.name === "adminSecondFactor" || { name: "adminSecondFactor", params };
  if (to.name !== "adminSecondFactor" && canOpen(to.name)) return true;
  return { name: isAdministrator.value ? "adminCases" : "adminSearch", params };
}
