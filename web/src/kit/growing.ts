/** Lists whose entries come in parts, so that the screen never stands still for them. */
import { computed, ref, watch, type ComputedRef } from "vue";
import { arrival } from "@/kit/arrival";
import { afterFrame } from "@/kit/frames";

// These fill a screen, so that nothing in sight moves as more come.
const FIRST = 4;
// A card takes a phone up to 20 ms, and what takes 50 is felt.
const PART = 2;

export function useGrowing<T>(all: () => T[]): ComputedRef<T[]> {
  // Who comes back is to be where they were in it, at once.
  const shown = ref(arrival.isReturn() ? all().length : 0);

  watch(
    () => all().length,
    async (length, _before, onCleanup) => {
      let isCurrent = true;
      onCleanup(() => (isCurrent = false));
      shown.value = Math.min(shown.value, length);
      while (isCurrent && shown.value < length) {
        shown.value = Math.max(shown.value + PART, FIRST);
        await afterFrame();
      }
    },
    { immediate: true },
  );
  return computed(() => all().slice(0, shown.value));
}
