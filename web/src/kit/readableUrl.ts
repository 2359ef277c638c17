/** Redirects a page that was opened by ID to its readable URL. */
import { useQueryCache } from "@pinia/colada";
import { computed, watch, type Ref } from "vue";
import { useRoute, useRouter } from "vue-router";

/**
 * Replaces the route once the page's data has loaded. Returns whether a redirect is under way.
 *
 * @param routeOf Returns the readable location for the data.
 * @param keyOf Returns the query key for a route parameter.
 */
export function useReadableUrl<T>(
  data: Readonly<Ref<T | undefined>>,
  routeOf: (data: T) => { params: { id: string } },
  keyOf: (id: string) => string[],
): Readonly<Ref<boolean>> {
  const route = useRoute();
  const router = useRouter();
  const cache = useQueryCache();
  const openedId = String(route.params.id);
  const readableId = computed(() => (data.value ? routeOf(data.value).params.id : openedId));

  function redirect(id: string): void {
    if (id === openedId) return;
    // The new page shows this data immediately, but refetches it because it may be stale.
    cache.setQueryData(keyOf(id), data.value);
    void cache.invalidateQueries({ key: keyOf(id), exact: true }, false);
    void router.replace({ params: { id }, query: route.query, hash: route.hash });
  }

  watch(readableId, redirect, { immediate: true });
  return computed(() => readableId.value !== openedId);
}
