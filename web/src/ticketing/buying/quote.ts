/** The total of the selected tickets, from the server's quote where the listed prices are not enough. */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import {
  pricesWithAddOns,
  totalWithAddOns,
  type AddOn,
  type Totals,
} from "@/ticketing/add-ons/selection";
import { currentCart, matchingCart } from "@/ticketing/buying/cart";
import { currentHold, resumesHold, type Item } from "@/ticketing/buying/purchase";
import { includesFee, MAX_TICKETS } from "@/ticketing/offers";
import { isTable } from "@/ticketing/tables/party";
import type { TicketType } from "@/ticketing/types";
import { userId } from "@/users/session";

export type CheckoutQuote = ReturnType<typeof useQuote>;

/**
 * Queries the quote for a selection. Tickets at their listed price without VAT need no request.
 * A selection that is already reserved has the prices of its order.
 */
export function useQuote(
  eventId: string,
  types: () => TicketType[],
  items: () => Item[],
  code: () => string | undefined = () => undefined,
  addOns: () => AddOn[] = () => [],
) {
  const lines = computed(() =>
    types()
      .map((type) => ({
        type,
        count: items().filter(({ ticketTypeId }) => ticketTypeId === type.id).length,
      }))
      .filter(({ count }) => count > 0),
  );
  const hold = computed(() => currentHold(eventId));
  const cartPrices = computed(() => matchingCart(eventId, items(), code())?.prices);
  const isResumed = computed(() => hold.value && resumesHold(hold.value, items(), code()));
  /** The prices of the buyer's unpaid order, or of a cart that no longer has the listed prices. */
  const reserved = computed(() => {
    if (isResumed.value) return hold.value?.prices;
    const isListed = cartPrices.value?.lines.every(({ ticketTypeId, price }) =>
      types().some(({ id, basePrice }) => id === ticketTypeId && basePrice === price.amount),
    );
    return isListed ? undefined : cartPrices.value;
  });
  const heldPrices = computed(() => reserved.value ?? cartPrices.value);
  /** Paying releases this order first, so its tickets must not move the price to a later phase. */
  const replacesOrderId = computed(() => {
    const hasPhases = lines.value.some(({ type }) => type.phases.some(({ quantity }) => quantity));
    return hasPhases ? (hold.value ?? currentCart(eventId))?.orderId : undefined;
  });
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
  /** The listed price of a table is exact, so its fee needs no quote. */
  const hasTableFee = computed(() => isTable(items()) && types().some(({ fee }) => fee));
  const hasVat = computed(() => lines.value.some(({ type }) => type.price && type.vatRate));
  const spansPhases = computed(() =>
    lines.value.some(({ type, count }) => count > (type.leftAtPrice ?? Infinity)),
  );
  /** A resale ticket can cost less than the listed price. */
  const hasResale = computed(() => lines.value.some(({ type }) => type.resaleQuantity));
  /** Whether the total can differ from the sum of the listed prices. */
  const decidesTotal = computed(
    () =>
      hasFee.value ||
      spansPhases.value ||
      hasResale.value ||
      Boolean(code() || replacesOrderId.value),
  );
  const isNeeded = computed(
    () =>
      !heldPrices.value &&
      (decidesTotal.value || hasVat.value) &&
      tickets.value !== "" &&
      items().length <= MAX_TICKETS,
  );
  /** The inputs of the price. A change, such as a new price phase, fetches a new quote. */
  const priceInputs = () => [
    listedTotal.value,
    code() ?? "",
    replacesOrderId.value ?? "",
    spansPhases.value ? lines.value.map(({ type }) => type.leftAtPrice).join() : "",
    hasResale.value ? resaleInputs().join() : "",
  ];
  /** Which resale tickets a buyer gets depends on their offer and on the remaining stock. */
  const resaleInputs = () => [
    userId.value,
    ...lines.value.flatMap(({ type }) => [type.resaleQuantity, type.availableQuantity]),
  ];

  const query = useQuery({
    key: () => ["ticketing", "quote", eventId, tickets.value, ...priceInputs()],
    query: () => {
      const params = {
        path: { event_id: eventId },
        query: { tickets: tickets.value, code: code(), replacesOrderId: replacesOrderId.value },
      };
      return body(ticketing.GET("/events/{event_id}/quote", { params }));
    },
    enabled: () => isNeeded.value,
  });
  /** Add-ons need a breakdown, even if the tickets need no quote. */
  const listedPrices = computed((): Totals | undefined => {
    if (!items().some((item) => item.addOns)) return undefined;
    const money = (amount: number) => ({ amount, currency: types()[0]?.currency ?? "" });
    return {
      lines: lines.value.map(({ type, count }) => ({
        ticketTypeId: type.id,
        quantity: count,
        price: money(type.price),
      })),
      total: money(listedTotal.value),
      net: money(listedTotal.value),
      bookingFee: money(0),
      discount: money(0),
      taxes: [],
    };
  });
  const quote = computed(() => {
    const prices = heldPrices.value ?? (isNeeded.value ? query.data.value : listedPrices.value);
    // Quotes and carts price only the tickets. An unpaid order has its add-ons already.
    return prices && !(isResumed.value && reserved.value)
      ? pricesWithAddOns(prices, items(), addOns())
      : prices;
  });
  const withAddOns = (amount: number) => totalWithAddOns(amount, items(), addOns());
  const isMissing = computed(() => isNeeded.value && !quote.value);
  const total = computed(() => quote.value?.total.amount ?? withAddOns(listedTotal.value));

  /**
   * Returns the total to send as `expectedTotal`. Waits for the quote if the total depends on it.
   * @throws {ApiError} if the quote fails, or with code `price-changed` if it exceeds the shown total.
   */
  async function confirmTotal(): Promise<number> {
    const shownTotal = total.value;
    if (quote.value || !decidesTotal.value) return shownTotal;
    const { data, error } = await query.refresh();
    if (!data) throw error ?? new ApiError(0, "no quote");
    const quoted = withAddOns(data.total.amount);
    if (quoted > shownTotal) throw new ApiError(409, "price", "", "price-changed");
    return quoted;
  }

  return {
    quote,
    total,
    reserved,
    hasFee: computed(
      () =>
        ((hasFee.value || hasTableFee.value) && !reserved.value) ||
        Boolean(quote.value?.bookingFee?.amount),
    ),
    /** Whether the quote's prices can differ from the listed ones. */
    needsLines: computed(
      () =>
        spansPhases.value || hasResale.value || Boolean(reserved.value || replacesOrderId.value),
    ),
    decidesTotal,
    /** The reason why the server rejects the selection or the code. */
    rejection: computed(() => {
      const error = isMissing.value ? query.error.value : null;
      const isRejection =
        error instanceof ApiError &&
        /promo-code|too-many-guesses|payment-rejected/.test(error.code);
      return isRejection ? error : undefined;
    }),
    isLoading: computed(() => isMissing.value && (query.isLoading.value || !query.error.value)),
    hasFailed: computed(() => isMissing.value && query.error.value !== null),
    refetch: () => isNeeded.value && void query.refetch(),
    confirmTotal,
  };
}
