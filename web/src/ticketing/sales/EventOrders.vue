<script setup lang="ts">
/** The searchable orders and holds of an event. */
import { ref, useTemplateRef } from "vue";
import { useDebounced } from "@/api/debounce";
import FormField from "@/kit/components/FormField.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import OrderList from "@/ticketing/orders/OrderList.vue";
import { useEventOrders } from "@/ticketing/orders/orders";

const { eventId } = defineProps<{ eventId: string }>();

const text = ref("");
const onlyHolds = ref(false);
const searched = useDebounced(text);
const orders = useEventOrders(
  eventId,
  () => searched.value,
  () => onlyHolds.value,
);
useFocusFallback(useTemplateRef("section"));
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('orders.title')">
    <h2>{{ t("orders.title") }}</h2>
    <FormField v-slot="{ bind }" :label="t('orders.search')">
      <input v-model="text" v-bind="bind" type="search" maxlength="200" autocomplete="off" />
    </FormField>
    <label class="row small"
      ><input v-model="onlyHolds" type="checkbox" /> {{ t("orders.onlyHolds") }}</label
    >
    <OrderList :list="orders" is-seller />
  </section>
</template>
