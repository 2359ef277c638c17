/** What was typed and not sent: this tab keeps it over a reload, until its writer signs out. */
import { ref, watch, type Ref } from "vue";
import { userId } from "@/users/session";

/** Returns the words that are being written to somebody. */
export function useDraft(partnerId: () => string): Ref<string> {
  const key = () => `draft:${userId.value}:${partnerId()}`;
  const words = ref("");
  watch(key, () => (words.value = sessionStorage.getItem(key()) ?? ""), { immediate: true });
  watch(
    words,
    (text) => (text ? sessionStorage.setItem(key(), text) : sessionStorage.removeItem(key())),
    { flush: "sync" },
  );
  return words;
}
