/** Checks the promo code in the URL, and lets the buyer replace or remove it. */
import { useQuery, useQueryCache } from "@pinia/colada";
import { computed } from "vue";
import { useRoute, useRouter } from "vue-router";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { usePromotion } from "@/ticketing/buying/promotion";

export type PromoCodeState = ReturnType<typeof usePromoCode>;

export function usePromoCode(eventId: () => string) {
  const route = useRoute();
  const router = useRouter();
  const cache = useQueryCache();
  const promotion = usePromotion();
  const code = computed(() => promotion.value.code ?? "");
  // The prefix makes everything that refetches the ticket types also refetch the code's types.
  const keyOf = (text: string) => ["ticketing", "types", eventId(), "code", text];

  /** Returns what a code grants, or `null` if the code is not valid. */
  async function check(text: string) {
    const params = { path: { event_id: eventId() }, query: { code: text } };
    try {
      return await body(ticketing.GET("/events/{event_id}/promo-code", { params }));
    } catch (error) {
      if (error instanceof ApiError && [400, 409].includes(error.status)) return null;
      throw error;
    }
  }

  const query = useQuery({
    key: () => keyOf(code.value),
    query: () => check(code.value),
    enabled: () => code.value !== "",
  });

  /**
   * Puts a valid code into the URL. Returns whether the code is valid.
   * @throws {ApiError} if the code cannot be checked.
   */
  async function apply(text: string): Promise<boolean> {
    const benefit = await check(text);
    if (!benefit) return false;
    cache.setQueryData(keyOf(benefit.code), benefit);
    await router.replace({ query: { ...route.query, code: benefit.code } });
    return true;
  }

  return {
    code,
    /** What the code grants: `null` if it is invalid, and `undefined` without a checked code. */
    benefit: query.data,
    error: query.error,
    isChecking: computed(() => code.value !== "" && query.status.value === "pending"),
    apply,
    remove: () => router.replace({ query: { ...route.query, code: undefined } }),
    refetch: () => void (code.value && query.refetch()),
  };
}
