/** Keeps keyboard focus from being lost when the focused element is removed. */
import { onBeforeUpdate, onUpdated, type ShallowRef } from "vue";

/** Focuses the container, which needs a tabindex, if an update removes its focused descendant. */
export function useFocusFallback(container: Readonly<ShallowRef<HTMLElement | null>>): void {
  const isInside = () => container.value?.contains(document.activeElement) ?? false;
  let wasInside = false;
  onBeforeUpdate(() => (wasInside = isInside()));
  onUpdated(() => {
    if (wasInside && !isInside()) container.value?.focus();
  });
}
