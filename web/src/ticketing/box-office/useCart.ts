/** The tickets that the cashier has selected, at the prices that the guest was quoted. */
import { computed, ref } from "vue";
import { currentOffers, totalOf, type LateGuest } from "@/ticketing/box-office/offers";
import type { TillSnapshot } from "@/ticketing/box-office/useTill";

export type Cart = ReturnType<typeof useCart>;

/** How long a quoted price outlasts its end. The server tolerates two minutes. */
const QUOTE_MS = 60_000;

export function useCart(snapshot: () => TillSnapshot | undefined, now: () => number) {
  const quantities = ref<Record<string, number>>({});
  const quotedAt = ref(0);
  const lateGuest = ref<LateGuest>();
  const offers = computed(() => {
    const { till, queue = [] } = snapshot() ?? {};
    const at = now() - quotedAt.value < QUOTE_MS ? quotedAt.value : now();
    return till?.state ? currentOffers(till.state, queue, at, lateGuest.value) : [];
  });
  const lines = computed(() =>
    offers.value.flatMap(({ typeId, price }) => {
      const quantity = quantities.value[typeId];
      return quantity ? [{ typeId, quantity, unitPrice: price }] : [];
    }),
  );
  const total = computed(() => totalOf(lines.value));

  function select(typeId: string, quantity: number): void {
    if (!lines.value.length) quotedAt.value = now();
    quantities.value[typeId] = quantity;
    if (!lines.value.length) clear();
  }

  function offerTo(guest: LateGuest): void {
    clear();
    lateGuest.value = guest;
    select(guest.typeId, 1);
  }

  function clear(): void {
    lateGuest.value = undefined;
    quantities.value = {};
    quotedAt.value = 0;
  }

  return { offers, quantities, lines, total, lateGuest, select, offerTo, clear };
}
