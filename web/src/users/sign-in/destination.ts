/** The redirect target after signing in or signing up. */
import { computed } from "vue";
import { useRoute, type RouteLocationRaw } from "vue-router";

/** Returns the `next` query parameter if it is a local path, and the home page otherwise. */
export function useDestination() {
  const route = useRoute();
  return computed<RouteLocationRaw>(() => {
    const next = String(route.query.next ?? "");
    // Prevent open redirects: a path that starts with two slashes or `/\` points to another host.
    return /^\/\w/.test(next) ? next : { name: "home" };
  });
}
