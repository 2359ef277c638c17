/** Reactive wrappers for media queries and page visibility. */
import { onScopeDispose, readonly, ref, type Ref } from "vue";

/** Returns a ref that tracks whether a media query matches. */
export function useMediaQuery(query: string): Readonly<Ref<boolean>> {
  const list = matchMedia(query);
  const matches = ref(list.matches);
  const update = () => (matches.value = list.matches);
  list.addEventListener("change", update);
  onScopeDispose(() => list.removeEventListener("change", update));
  return readonly(matches);
}

/** Returns a ref that tracks whether the browser tab is visible. */
export function useDocumentVisible(): Ref<boolean> {
  const isVisible = ref(!document.hidden);
  const update = () => (isVisible.value = !document.hidden);
  document.addEventListener("visibilitychange", update);
  onScopeDispose(() => document.removeEventListener("visibilitychange", update));
  return isVisible;
}
