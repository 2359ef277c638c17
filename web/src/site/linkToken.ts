/** The secret of an emailed link of the form `/<page>/<id>#<token>`. */
import { ref, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import { ApiError } from "@/api/errors";
import { tabStorage } from "@/kit/storage";

/**
 * Returns the page's ID and token, and moves the token from the URL to the tab's storage.
 *
 * In the sign-in page's `next` parameter, the token would reach server logs.
 */
export function useLinkToken(storagePrefix: string) {
  const route = useRoute();
  const router = useRouter();
  const id = String(route.params.id);
  const storageKey = `${storagePrefix}:${id}`;
  const token = ref(tabStorage.getItem(storageKey) ?? "");

  watch(
    () => route.hash,
    (hash) => {
      if (!hash || hash === "#content" || route.params.id !== id) return;
      token.value = hash.slice(1);
      tabStorage.setItem(storageKey, token.value);
      void router.replace({ hash: "" });
    },
    { immediate: true },
  );

  /** @throws {ApiError} 400 if the link had no token. */
  function requireToken(): string {
    if (!token.value) throw new ApiError(400, "token: missing");
    return token.value;
  }

  return { id, token, requireToken };
}
