/** Runs a request that needs an account or a confirmed email address. */
import { computed, ref } from "vue";
import { bearer, isRevoked } from "@/ticketing/guest-checkout/api";
import { useGuestBuyer } from "@/ticketing/guest-checkout/storage";
import { userId } from "@/users/session";

/**
 * Returns the guest buyer's address, and `send`, which calls a request with the right headers.
 *
 * Without a valid guest token, `send` returns `undefined` and sets `needsCode`. The caller then
 * shows `EmailConfirmation`, and repeats the action once it is confirmed.
 */
export function useConfirmedAddress() {
  const guest = useGuestBuyer();
  const needsCode = ref(false);
  const address = computed({
    get: () => guest.value.address,
    set: (value) => (guest.value.address = value),
  });

  async function send<T>(request: (headers: Record<string, string>) => Promise<T>) {
    if (userId.value) return request({});
    const { email, token } = address.value;
    needsCode.value = !token;
    if (!token) return undefined;
    try {
      return await request(bearer(token));
    } catch (error) {
      if (!isRevoked(error)) throw error;
      address.value = { email };
      needsCode.value = true;
    }
  }

  return { address, needsCode, send };
}
