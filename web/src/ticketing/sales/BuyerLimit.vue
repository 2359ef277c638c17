<script setup lang="ts">
/** Sets how many tickets of an event one buyer may have. */
import { ref } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useTicketingChange } from "@/ticketing/orders/orders";

const { eventId, limit } = defineProps<{ eventId: string; limit: number }>();

const buyerLimit = ref(limit);
const { mutate } = useTicketingChange("orders.limitSaved", (id) =>
  body(
    ticketing.PUT("/events/{event_id}/buyer-limit", {
      params: { path: { event_id: id } },
      body: { buyerLimit: buyerLimit.value },
    }),
  ),
);
</script>

<template>
  <form @submit.prevent="mutate(eventId)">
    <FormField v-slot="{ bind }" :label="t('orders.limit')" :hint="t('orders.limitHint')">
      <div class="row small">
        <input v-model="buyerLimit" v-bind="bind" type="number" min="1" max="1000000" required />
        <button class="button">{{ t("orders.saveLimit") }}</button>
      </div>
    </FormField>
  </form>
</template>

<style scoped>
input {
  max-inline-size: 8rem;
}
</style>
