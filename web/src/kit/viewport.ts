/** Detects when an element scrolls into view, for lazy loading. */
import { onScopeDispose, ref, watch, type Ref } from "vue";

/** Returns a ref that becomes true when the element first enters the viewport, and stays true. */
export function useHasBeenVisible(element: Readonly<Ref<Element | null>>): Ref<boolean> {
  const hasBeenVisible = ref(false);
  const observer = new IntersectionObserver((entries) => {
    if (!entries.some((entry) => entry.isIntersecting)) return;
    hasBeenVisible.value = true;
    observer.disconnect();
  });
  watch(element, (target) => target && observer.observe(target), { flush: "post" });
  onScopeDispose(() => observer.disconnect());
  return hasBeenVisible;
}
