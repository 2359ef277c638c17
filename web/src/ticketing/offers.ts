/** The current availability and price of ticket types, and their labels. */
import { shallowRef, triggerRef, watch, watchEffect } from "vue";
import { serverNow } from "@/kit/clock";
import { t } from "@/kit/language";
import { formatMoney, formatPrice } from "@/kit/money";
import { parseUtc, formatDateTime } from "@/kit/time";
import { phaseEnd } from "@/ticketing/phases";
import type { TicketType } from "@/ticketing/types";
import type { Offer } from "@/ticketing/waiting-list/rules";

/** A ticket type with the buyer's waiting list offer, which `availableQuantity` includes. */
export type BuyerTicketType = TicketType & { offer?: Offer };

const LOW_STOCK = 10;
/** The maximum number of tickets in one order. */
export const MAX_TICKETS = 100;
// Use short timers. Timers pause while a device sleeps, and delays of 25 days or more overflow.
const MAX_WAIT_MS = 10_000;
// The initial backoff delay, with jitter so that waiting buyers do not all refetch together.
const REFETCH_MS = 1_000 + Math.random() * 1_000;
const MAX_REFETCHES = 8;
/** A reactive clock. `triggerRef(clock)` recomputes everything that has read the time. */
const clock = shallowRef(serverNow);

/** Updates the labels and refetches the types when a sale starts, ends or changes price. */
export function useSaleClock(types: () => TicketType[], refetch: () => unknown): void {
  watchEffect((onCleanup) => {
    const now = clock.value();
    const next = Math.min(
      ...types()
        .flatMap(changeTimes)
        .filter((time) => time > now),
    );
    if (next === Infinity) return;
    const timer = setTimeout(() => triggerRef(clock), Math.min(next - now, MAX_WAIT_MS));
    onCleanup(() => clearTimeout(timer));
  });

  // Poll until the server returns the new price, because its clock may be behind the device's.
  watch(
    () => types().some((type) => type.price !== priceAt(type, clock.value())),
    (isOutdated, _previous, onCleanup) => {
      for (let tries = 0; isOutdated && tries < MAX_REFETCHES; tries++) {
        const timer = setTimeout(refetch, REFETCH_MS * 2 ** tries);
        onCleanup(() => clearTimeout(timer));
      }
    },
    { immediate: true },
  );
}

/** Adds the tickets that the waiting list offers to the buyer to the available ones. */
export function withOffers(types: TicketType[], offers: Offer[]): BuyerTicketType[] {
  return types.map((type) => {
    const offer = offers.find(({ ticketTypeId }) => ticketTypeId === type.id);
    if (!offer) return type;
    return { ...type, offer, availableQuantity: type.availableQuantity + offer.quantity };
  });
}

/** Returns the phases that have not ended at a time. Only the server knows the sold quantity. */
function openPhases({ phases, currentPhase }: TicketType, time: number) {
  return phases.filter(
    ({ until, quantity }, index) =>
      time < parseUtc(until).getTime() && (!quantity || index >= (currentPhase ?? Infinity)),
  );
}

/**
 * Returns the total for one ticket at a time.
 * @param phasesAhead 1 returns the price that follows.
 */
function priceAt(type: TicketType, time: number, phasesAhead = 0): number {
  const phase = openPhases(type, time)[phasesAhead];
  return phase ? phase.totalPrice : type.lastTotalPrice;
}

/** Returns the times at which a sale starts, ends or changes price, in epoch milliseconds. */
export function changeTimes({ saleStart, saleEnd, phases }: TicketType): number[] {
  const times = [saleStart, saleEnd, ...phases.map(phaseEnd)];
  return times.flatMap((time) => (time ? parseUtc(time).getTime() : []));
}

/** Returns why a ticket type cannot be bought now, or an empty string if it is on sale. */
export function unavailableReason(type: TicketType, now = clock.value()): string {
  if (type.saleStart && now < parseUtc(type.saleStart).getTime()) {
    return t("ticketing.onSaleFrom", { moment: formatDateTime(type.saleStart) });
  }
  if (type.saleEnd && now >= parseUtc(type.saleEnd).getTime()) return t("ticketing.salesEnded");
  if (type.availableQuantity) return "";
  // Released tickets go to the waiting list, so checking back would not help.
  if (type.waitingQuantity) return t("ticketing.soldOut");
  const paid = type.soldQuantity - type.heldQuantity;
  return t(
    paid < (type.requestedQuantity ?? type.totalQuantity)
      ? "ticketing.inCarts"
      : "ticketing.soldOut",
  );
}

/** Returns whether a ticket type's sale has not started yet. */
export function isUpcoming({ saleStart }: TicketType): boolean {
  return !!saleStart && clock.value() < parseUtc(saleStart).getTime();
}

/** Omits the paid ticket types while the organizer's paid sales are stopped. */
export function permittedTypes(
  types: TicketType[],
  terms?: { paidSalesStopped?: boolean },
): TicketType[] {
  return terms?.paidSalesStopped ? types.filter(({ price }) => price === 0) : types;
}

/** Returns how many tickets of a type one order may have. */
export function maxQuantity(type: TicketType): number {
  if (unavailableReason(type)) return 0;
  return Math.min(type.availableQuantity, type.buyerLimit ?? MAX_TICKETS, MAX_TICKETS);
}

/** Returns the name of the price phase that applies to the buyer's next ticket, if it has one. */
export function phaseName(type: TicketType, now = clock.value()): string {
  return type.resalePrice ? "" : (openPhases(type, now)[0]?.name ?? "");
}

/** Returns notes for buyers about low stock, the next price, the sale end and the buyer limit. */
export function offerNotes(type: BuyerTicketType, now = clock.value()): string[] {
  const reason = unavailableReason(type, now);
  if (reason) return [reason];
  const { availableQuantity, leftAtPrice, offer } = type;
  // The price phases do not apply to a resale ticket.
  const [phase] = type.resalePrice ? [] : openPhases(type, now);
  const until = phase && phaseEnd(phase);
  const next = formatMoney(priceAt(type, now, 1), type.currency);
  const endsByQuantity = !type.resalePrice && leftAtPrice && leftAtPrice < availableQuantity;
  return [
    offer &&
      t("ticketing.offeredUntil", {
        count: offer.quantity,
        moment: formatDateTime(offer.expiresAt),
      }),
    !offer && availableQuantity <= LOW_STOCK && t("ticketing.left", { count: availableQuantity }),
    type.resalePrice && availableQuantity === 1 && t("resale.ticket"),
    type.resalePrice &&
      availableQuantity > 1 &&
      t("resale.nextTicket", { price: formatMoney(type.price, type.currency) }),
    endsByQuantity && t("ticketing.leftAtPrice", { count: leftAtPrice, next }),
    until && t("ticketing.phase", { price: priceLabel(type), moment: formatDateTime(until), next }),
    type.saleEnd && t("ticketing.saleUntil", { moment: formatDateTime(type.saleEnd) }),
    type.buyerLimit && t("ticketing.limit", { count: type.buyerLimit }),
  ].filter((note) => typeof note === "string" && note !== "") as string[];
}

/** Returns whether the current price of a ticket type includes a booking fee. */
export function includesFee({ price, basePrice }: TicketType): boolean {
  return price > basePrice;
}

/** Returns the total for the buyer's next ticket, which can be a cheaper resale ticket. */
export function nextPrice({ price, resalePrice }: TicketType): number {
  return resalePrice ?? price;
}

/** Formats the price of the buyer's next ticket, including any booking fee. */
export function priceLabel(type: TicketType): string {
  return formatPrice({ amount: nextPrice(type), currency: type.currency });
}

/** Returns a ticket type's display name. Only the built-in `STANDARD` type is translated. */
export function typeName(name: string): string {
  return name === "STANDARD" ? t("ticketing.standard") : name;
}
