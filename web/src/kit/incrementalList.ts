/** Renders a list a few items per frame, to keep the page responsive. */
import { computed, ref, watch, type ComputedRef } from "vue";
import { afterFrame } from "@/kit/frames";
import { pagePosition } from "@/kit/pagePosition";

// The first batch fills a screen, so that later batches cause no visible layout shift.
const INITIAL_COUNT = 4;
// A card takes up to 20 ms to render on a phone, and users notice tasks longer than 50 ms.
const ITEMS_PER_FRAME = 2;

export function useIncrementalList<T>(items: () => T[]): ComputedRef<T[]> {
  // After going back, render the whole list so that the scroll position can be restored.
  const count = ref(pagePosition.isReturn() ? items().length : 0);

  watch(
    () => items().length,
    async (length, _previous, onCleanup) => {
      let isCurrent = true;
      onCleanup(() => (isCurrent = false));
      count.value = Math.min(count.value, length);
      while (isCurrent && count.value < length) {
        count.value = Math.max(count.value + ITEMS_PER_FRAME, INITIAL_COUNT);
        await afterFrame();
      }
    },
    { immediate: true },
  );
  return computed(() => items().slice(0, count.value));
}
