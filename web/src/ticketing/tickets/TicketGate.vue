<script setup lang="ts">
/** Names the only gate that accepts a ticket. Renders nothing unless the event is in strict mode. */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import { getUserItem, removeUserItem, setUserItem } from "@/kit/userStorage";
import { buyerHeaders } from "@/ticketing/guest-checkout/deviceOrders";

const { ticketId, holderId } = defineProps<{ ticketId: string; holderId: string }>();

// The last known gate is stored, because there may be no network at the venue.
const storageKey = `gate:${ticketId}`;
const { data } = useQuery({
  key: ["ticketing", "gate", ticketId],
  query: async () => {
    const params = { path: { ticket_id: ticketId } };
    const { gateName } = await body(
      ticketing.GET("/tickets/{ticket_id}/gate", { params, headers: buyerHeaders(holderId) }),
    );
    if (gateName) setUserItem(storageKey, gateName);
    else removeUserItem(storageKey);
    return gateName ?? "";
  },
  staleTime: 0,
});
const name = computed(() => data.value ?? getUserItem<string>(storageKey));
</script>

<template>
  <p v-if="name" class="notice strong">{{ t("ticketing.assignedGate", { name }) }}</p>
</template>
