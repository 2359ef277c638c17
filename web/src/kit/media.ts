/** What the screen is like, where styles alone cannot follow it. */
import { onScopeDispose, readonly, ref, type Ref } from "vue";

/** Whether a media query holds, now and later. */
export function useMedia(query: string): Readonly<Ref<boolean>> {
  const list = matchMedia(query);
  const holds = ref(list.matches);
  const follow = () => (holds.value = list.matches);
  list.addEventListener("change", follow);
  onScopeDispose(() => list.removeEventListener("change", follow));
  return readonly(holds);
}

/** Whether somebody can see this page just now. */
export function useDocumentVisible(): Ref<boolean> {
  const isVisible = ref(!document.hidden);
  const note = () => (isVisible.value = !document.hidden);
  document.addEventListener("visibilitychange", note);
  onScopeDispose(() => document.removeEventListener("visibilitychange", note));
  return isVisible;
}
