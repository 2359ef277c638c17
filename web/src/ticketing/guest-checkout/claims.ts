/** Moves guest orders to the account that has verified their email address. */
import { useQueryCache } from "@pinia/colada";
import { watch } from "vue";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { getUserItem, setUserItem } from "@/kit/userStorage";
import { hasVerifiedEmail, session } from "@/users/session";

/** The address for which the claim has succeeded since the last sign-in. */
const CLAIMED_KEY = "claimed-guest-orders";
const MAX_PER_REQUEST = 100;

/** Returns a function that claims the user's guest orders and returns their number. */
export function useClaim(): () => Promise<number> {
  const cache = useQueryCache();
  return async () => {
    let count = 0;
    for (let hasMore = true; hasMore;) {
      const { claimedCount } = await body(ticketing.POST("/guest-checkout/claims"));
      count += claimedCount;
      hasMore = claimedCount === MAX_PER_REQUEST;
    }
    if (count) {
      // The device's tokens for these orders have stopped working.
      const { refreshDeviceOrders } = await import("@/ticketing/guest-checkout/deviceTickets");
      await refreshDeviceOrders().catch(() => undefined);
      showToast(t("guestOrder.claimedCount", { count }));
      void cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
    }
    return count;
  };
}

/** Claims once after each sign-in and verification. The next page load retries a failure. */
export function useAutomaticClaim(): void {
  const claim = useClaim();
  const verifiedEmail = () => (hasVerifiedEmail.value && session.value?.account.email) || "";
  watch(
    verifiedEmail,
    async (email) => {
      if (!email || getUserItem<string>(CLAIMED_KEY) === email) return;
      const count = await claim().catch(() => undefined);
      if (count !== undefined && verifiedEmail() === email) setUserItem(CLAIMED_KEY, email);
    },
    { immediate: true },
  );
}
