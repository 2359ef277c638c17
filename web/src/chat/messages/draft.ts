/** Stores unsent chat text in sessionStorage, where it survives a reload until sign-out. */
import { ref, watch, type Ref } from "vue";
import { userId } from "@/users/session";

/** Returns a ref with the draft message for a chat partner. */
export function useDraft(partnerId: () => string): Ref<string> {
  const key = () => `draft:${userId.value}:${partnerId()}`;
  const draft = ref("");
  watch(key, () => (draft.value = sessionStorage.getItem(key()) ?? ""), { immediate: true });
  watch(
    draft,
    (text) => (text ? sessionStorage.setItem(key(), text) : sessionStorage.removeItem(key())),
    { flush: "sync" },
  );
  return draft;
}
