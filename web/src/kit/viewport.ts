/** Detects when an element scrolls into view, for lazy loading. */
import { onScopeDispose, ref, watch, type Ref } from "vue";

/**
 * Returns a ref that becomes true when the element first enters the viewport, and stays true.
 *
 * `rootMargin` is a CSS length or percentage that enlarges the viewport.
 */
export function useHasBeenVisible(
  element: Readonly<Ref<Element | null>>,
  rootMargin = "0px",
): Ref<boolean> {
  const hasBeenVisible = ref(false);
  const observer = new IntersectionObserver(
    (entries) => {
      if (!entries.some((entry) => entry.isIntersecting)) return;
      hasBeenVisible.value = true;
      observer.disconnect();
    },
    { rootMargin },
  );
  watch(element, (target) => target && observer.observe(target), { flush: "post" });
  onScopeDispose(() => observer.disconnect());
  return hasBeenVisible;
}
