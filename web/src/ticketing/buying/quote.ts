/** The total of the selected tickets, from the server's quote where the listed prices are not enough. */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { Item } from "@/ticketing/buying/purchase";
import { includesFee, MAX_TICKETS } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";

export type CheckoutQuote = ReturnType<typeof useQuote>;

/** Queries the quote for a selection. Tickets without VAT and booking fee need no request. */
export function useQuote(eventId: string, types: () => TicketType[], items: () => Item[]) {
  const lines = computed(() =>
    types()
      .map((type) => ({
        type,
        count: items().filter(({ ticketTypeId }) => ticketTypeId === type.id).length,
      }))
      .filter(({ count }) => count > 0),
  );
  const tickets = computed(() =>
    lines.value.map(({ type, count }) => `${type.id}:${count}`).join(","),
  );
  /** The sum of the listed prices. The total is lower if tickets share the fixed part of the fee. */
  const listedTotal = computed(() => {
    const sum = lines.value.reduce((total, { type, count }) => total + type.price * count, 0);
    // No currency has more than three decimals.
    return Number(sum.toFixed(3));
  });
  const hasFee = computed(() => lines.value.some(({ type }) => includesFee(type)));
  const hasVat = computed(() => lines.value.some(({ type }) => type.price && type.vatRate));
  const isNeeded = computed(() => (hasFee.value || hasVat.value) && items().length <= MAX_TICKETS);

  const query = useQuery({
    // The listed total is in the key so that a new price phase also fetches a new quote.
    key: () => ["ticketing", "quote", eventId, tickets.value, listedTotal.value],
    query: () => {
      const params = { path: { event_id: eventId }, query: { tickets: tickets.value } };
      return body(ticketing.GET("/events/{event_id}/quote", { params }));
    },
    enabled: () => isNeeded.value,
  });
  const quote = computed(() => (isNeeded.value ? query.data.value : undefined));
  const isMissing = computed(() => isNeeded.value && !quote.value);
  const total = computed(() => quote.value?.total.amount ?? listedTotal.value);

  /**
   * Returns the total to send as `expectedTotal`. Waits for the quote if the fee depends on it.
   * @throws {ApiError} if the quote fails, or with code `price-changed` if it exceeds the shown total.
   */
  async function confirmTotal(): Promise<number> {
    const shownTotal = total.value;
    if (quote.value || !hasFee.value) return shownTotal;
    const { data, error } = await query.refresh();
    if (!data) throw error ?? new ApiError(0, "no quote");
    if (data.total.amount > shownTotal) throw new ApiError(409, "price", "", "price-changed");
    return data.total.amount;
  }

  return {
    quote,
    total,
    hasFee,
    isLoading: computed(() => isMissing.value && (query.isLoading.value || !query.error.value)),
    hasFailed: computed(() => isMissing.value && query.error.value !== null),
    refetch: () => isNeeded.value && void query.refetch(),
    confirmTotal,
  };
}
