/** What a ticket type offers now, in words. */
import { shallowRef, triggerRef, watch, watchEffect } from "vue";
import { t } from "@/kit/language";
import { money } from "@/kit/money";
import { instant, moment } from "@/kit/time";
import { useTicketTypes, type TicketType } from "@/ticketing/queries";

const FEW = 10;
/** Of one order. */
export const MAX_TICKETS = 100;
// Timers stand still while a device sleeps, and one of 25 days fires at once.
const MAX_WAIT_MS = 10_000;
// Doubled each time; at random, so that all who wait do not ask together.
const REFETCH_MS = 1_000 + Math.random() * 1_000;
const MAX_REFETCHES = 8;
/** What reads it is computed anew when it is triggered. */
const clock = shallowRef(() => Date.now());

/** What is sold for an event, kept true while its sale opens and ends and its prices rise. */
export function useOffers(eventId: () => string) {
  const types = useTicketTypes(eventId);

  watchEffect((onCleanup) => {
    const now = clock.value();
    const next = Math.min(...(types.data.value ?? []).flatMap(changes).filter((at) => at > now));
    if (next === Infinity) return;
    const timer = setTimeout(() => triggerRef(clock), Math.min(next - now, MAX_WAIT_MS));
    onCleanup(() => clearTimeout(timer));
  });

  // The service says what it costs, and its clock may be behind that of this device.
  watch(
    () => types.data.value?.some((type) => type.price !== priceAt(type, clock.value())),
    (isOutdated, _before, onCleanup) => {
      for (let tries = 0; isOutdated && tries < MAX_REFETCHES; tries++) {
        const timer = setTimeout(() => types.refetch(), REFETCH_MS * 2 ** tries);
        onCleanup(() => clearTimeout(timer));
      }
    },
    { immediate: true },
  );

  return types;
}

function priceAt({ phases, lastPrice }: TicketType, now: number): number {
  return phases.find(({ until }) => now < instant(until).getTime())?.price ?? lastPrice;
}

/** Returns when an offer changes by itself, in milliseconds since 1970. */
function changes({ saleStart, saleEnd, phases }: TicketType): number[] {
  const moments = [saleStart, saleEnd, ...phases.map(({ until }) => until)];
  return moments.flatMap((at) => (at ? instant(at).getTime() : []));
}

/** Returns why nobody can buy a type now, an empty text if they can. */
export function whyClosed(type: TicketType, now = clock.value()): string {
  if (type.saleStart && now < instant(type.saleStart).getTime()) {
    return t("ticketing.notYet", { moment: moment(type.saleStart) });
  }
  if (type.saleEnd && now >= instant(type.saleEnd).getTime()) return t("ticketing.saleOver");
  if (type.availableQuantity) return "";
  const paid = type.soldQuantity - type.heldQuantity;
  return t(
    paid < (type.requestedQuantity ?? type.totalQuantity)
      ? "ticketing.inCarts"
      : "ticketing.soldOut",
  );
}

/** Returns how many tickets of a type one order may have. */
export function most(type: TicketType): number {
  if (whyClosed(type)) return 0;
  return Math.min(type.availableQuantity, type.buyerLimit ?? MAX_TICKETS, MAX_TICKETS);
}

/** Returns what there is to know before buying: what is left, until when, and what it costs then. */
export function facts(type: TicketType, now = clock.value()): string[] {
  const closed = whyClosed(type, now);
  if (closed) return [closed];
  const ahead = type.phases.filter((phase) => now < instant(phase.until).getTime());
  const next = ahead[1]?.price ?? type.lastPrice;
  return [
    type.availableQuantity <= FEW && t("ticketing.left", { count: type.availableQuantity }),
    ahead[0] &&
      t("ticketing.phase", {
        price: price(type),
        moment: moment(ahead[0].until),
        next: money(next, type.currency),
      }),
    type.saleEnd && t("ticketing.saleUntil", { moment: moment(type.saleEnd) }),
    type.buyerLimit && t("ticketing.limit", { count: type.buyerLimit }),
  ].filter((fact) => typeof fact === "string" && fact !== "") as string[];
}

/** Returns what a ticket of a type costs now. */
export function price(type: TicketType): string {
  return type.price ? money(type.price, type.currency) : t("ticketing.free");
}

/** Returns what people call a type; organizations name others than the usual one themselves. */
export function typeName(name: string): string {
  return name === "STANDARD" ? t("ticketing.standard") : name;
}
