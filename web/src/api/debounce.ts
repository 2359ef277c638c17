/** What is typed into a search field is asked for after a pause, not at each letter. */
import { ref, watch, type Ref } from "vue";

const PAUSE_MS = 250;

/** Returns a text that follows a typed one, without outer space, once typing pauses. */
export function useDebounced(typed: Ref<string>): Readonly<Ref<string>> {
  const text = ref(typed.value.trim());
  watch(typed, (now, _before, onCleanup) => {
    const timer = setTimeout(() => (text.value = now.trim()), PAUSE_MS);
    onCleanup(() => clearTimeout(timer));
  });
  return text;
}
