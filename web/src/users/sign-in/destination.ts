/** The redirect target after signing in or signing up. */
import { computed } from "vue";
import { useRoute, type RouteLocationRaw } from "vue-router";
import { isOrganization } from "@/users/session";

const HOME_PATH = /^\/\w\w\/?$/;

/**
 * Returns the `next` query parameter if it is a local path, and the home page otherwise.
 *
 * Organizations go to their dashboard instead of the home page.
 */
export function useDestination() {
  const route = useRoute();
  return computed<RouteLocationRaw>(() => {
    const next = String(route.query.next ?? "");
    // Prevent open redirects: a path that starts with two slashes or `/\` points to another host.
    const isLocal = /^\/\w/.test(next);
    if (isOrganization.value && (!isLocal || HOME_PATH.test(next))) return { name: "dashboard" };
    return isLocal ? next : { name: "home" };
  });
}
