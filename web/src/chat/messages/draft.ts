/** Stores unsent chat text in sessionStorage, where it survives a reload until sign-out. */
import { ref, watch, type Ref } from "vue";
import { tabStorage } from "@/kit/storage";
import { userId } from "@/users/session";

/** Returns a ref with the draft message for a chat partner. */
export function useDraft(partnerId: () => string): Ref<string> {
  const key = () => `draft:${userId.value}:${partnerId()}`;
  const draft = ref("");
  watch(key, () => (draft.value = tabStorage.getItem(key()) ?? ""), { immediate: true });
  watch(draft, (text) => (text ? tabStorage.setItem(key(), text) : tabStorage.removeItem(key())), {
    flush: "sync",
  });
  return draft;
}
