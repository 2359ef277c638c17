<script setup lang="ts">
/** Offers to resume or release the user's unpaid orders from other devices. */
import { useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { loadPurchase } from "@/ticketing/buying/purchase";
import { useReleaseHold } from "@/ticketing/orders/orders";
import type { TicketType } from "@/ticketing/types";
import { userId } from "@/users/session";

/** Without `types`, the orders are those for tables. */
const { eventId, types = undefined } = defineProps<{ eventId: string; types?: TicketType[] }>();

const heldCount = () => types?.reduce((sum, type) => sum + type.heldQuantity, 0);
const { data: orders } = useQuery({
  key: () => ["ticketing", "holds", userId.value, eventId, heldCount() ?? "tables"],
  enabled: () => userId.value !== "" && heldCount() !== 0,
  query: async () => {
    const query = { eventId, orderStatus: "PENDING" } as const;
    const params = { path: { user_id: userId.value }, query };
    const { items } = await body(ticketing.GET("/users/{user_id}/orders", { params }));
    return items.filter(
      ({ id, paymentUrl, table }) =>
        paymentUrl && (types ? !table : table) && id !== loadPurchase(eventId)?.hold?.orderId,
    );
  },
});
const { mutate: release } = useReleaseHold();
</script>

<template>
  <div v-for="order in orders" :key="order.id" class="notice stack small">
    <p>{{ t("orders.otherHold", { count: order.ticketIds.length }) }}</p>
    <p>{{ t("ticketing.amountDue", { money: formatPrice(order.total) }) }}</p>
    <p class="row small">
      <a :href="order.paymentUrl ?? ''" class="button main">{{ t("ticketing.completePayment") }}</a>
      <button type="button" class="button" @click="release(order.id)">
        {{ t("orders.release") }}
      </button>
    </p>
  </div>
</template>
