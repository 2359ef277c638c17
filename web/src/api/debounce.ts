/** Debounces search input, so that a request is not sent for every keystroke. */
import { ref, watch, type Ref } from "vue";

const DEBOUNCE_MS = 250;

/** Returns a trimmed copy of `input` that updates when the user stops typing. */
export function useDebounced(input: Ref<string>): Readonly<Ref<string>> {
  const text = ref(input.value.trim());
  watch(input, (value, _previous, onCleanup) => {
    const timer = setTimeout(() => (text.value = value.trim()), DEBOUNCE_MS);
    onCleanup(() => clearTimeout(timer));
  });
  return text;
}
