<script setup lang="ts">
/** Says how many tickets the account and this device's guest orders have for an event. */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { t } from "@/kit/language";
import { fetchGuestTickets } from "@/ticketing/guest-checkout/api";
import { deviceOrders } from "@/ticketing/guest-checkout/deviceOrders";
import { fetchTickets } from "@/ticketing/queries";
import { userId } from "@/users/session";

const { eventId } = defineProps<{ eventId: string }>();

const guestOrders = computed(() => deviceOrders.value.filter((order) => order.eventId === eventId));
const { data: count } = useQuery({
  key: () => ["ticketing", "own", userId.value, eventId, ...guestOrders.value.map(({ id }) => id)],
  enabled: () => userId.value !== "" || guestOrders.value.length > 0,
  query: async () => {
    const requests = guestOrders.value.map(({ id, token }) =>
      fetchGuestTickets({ orderId: id, token }),
    );
    if (userId.value) requests.push(fetchTickets(eventId));
    // One revoked link must not hide the other tickets.
    const lists = await Promise.all(requests.map((request) => request.catch(() => [])));
    return lists.flat().filter(({ status }) => ["ACTIVE", "USED"].includes(status.value)).length;
  },
  staleTime: 0,
});
</script>

<template>
  <p v-if="count" class="notice good row apart">
    <strong>{{ t("ticketing.youHave", { count }) }}</strong>
    <RouterLink :to="{ name: 'tickets' }">{{ t("ticketing.showOwn", { count }) }}</RouterLink>
  </p>
</template>
