/** Makes the cart follow the checkout's selection, and releases it when the buyer leaves. */
import { computed, onScopeDispose, watch } from "vue";
import { serverNow } from "@/kit/clock";
import { currentCart, fillCart, releaseCart } from "@/ticketing/buying/cart";
import type { Item } from "@/ticketing/buying/purchase";

// Several taps on a quantity button cause one request.
const DELAY_MS = 400;

interface Options {
  /** The tickets to hold. An empty list releases the cart. */
  items: () => Item[];
  code: () => string | undefined;
  /** Whether a checkout request is using the cart. */
  isBusy: () => boolean;
  onChange: () => void;
}

export function useCart(eventId: string, { items, code, isBusy, onChange }: Options) {
  const cart = computed(() => currentCart(eventId));

  async function update(): Promise<void> {
    if (isBusy()) return;
    // Without a cart, the checkout request reserves the tickets and reports any problem.
    if (items().length) await fillCart(eventId, items(), code()).catch(() => undefined);
    else await releaseCart(eventId);
  }

  watch(
    () => [code(), ...items().map(({ ticketTypeId }) => ticketTypeId)].join(),
    (_selection, previous, onCleanup) => {
      const timer = setTimeout(() => void update(), previous === undefined ? 0 : DELAY_MS);
      onCleanup(() => clearTimeout(timer));
    },
    { immediate: true },
  );
  watch(() => cart.value?.orderId, onChange);
  // An expired cart is not renewed, or a forgotten tab would hold its tickets forever.
  watch(
    () => cart.value?.until,
    (until, _previous, onCleanup) => {
      if (!until) return;
      const timer = setTimeout(() => isBusy() || void releaseCart(eventId), until - serverNow());
      onCleanup(() => clearTimeout(timer));
    },
    { immediate: true },
  );
  onScopeDispose(() => isBusy() || void releaseCart(eventId));
  return cart;
}
