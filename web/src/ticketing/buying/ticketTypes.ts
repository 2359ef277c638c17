/** The ticket types that this buyer can order, given their promo code and waiting list offers. */
import { computed } from "vue";
import { usePromoCode } from "@/ticketing/buying/promoCode";
import { useSaleClock, withOffers } from "@/ticketing/offers";
import { useTicketTypes } from "@/ticketing/queries";
import { useOffers } from "@/ticketing/waiting-list/queries";

export function useBuyerTicketTypes(eventId: () => string) {
  const query = useTicketTypes(eventId);
  const promo = usePromoCode(eventId);
  const offers = useOffers(eventId);

  // Organizers also receive the hidden types, but cannot order them without a code.
  const publicTypes = computed(() => query.data.value?.filter(({ isHidden }) => !isHidden) ?? []);
  const types = computed(() =>
    withOffers(promo.benefit.value?.ticketTypes ?? publicTypes.value, offers.value),
  );

  function refetch(): void {
    void query.refetch();
    promo.refetch();
  }

  useSaleClock(() => types.value, refetch);
  return { query, promo, publicTypes, types, refetch };
}
