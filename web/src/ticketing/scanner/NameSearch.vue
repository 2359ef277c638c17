<script setup lang="ts">
/** Searches the attendees and the guest list on a lead's device. Works offline. */
import { onMounted, ref, shallowRef, useTemplateRef, watch } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import OrderList from "@/ticketing/scanner/OrderList.vue";
import type { Config, Direction, Ticket } from "@/ticketing/scanner/protocol";
import { createNameSearch } from "@/ticketing/scanner/tickets";

defineProps<{ config: Config; action: Direction | "redeem" }>();
const emit = defineEmits<{ select: [tickets: Ticket[]] }>();

const field = useTemplateRef("field");
const query = ref("");
const orders = shallowRef<Ticket[][]>();
const search = createNameSearch();

watch(
  query,
  async (text) => {
    const matches = await (await search)(text);
    if (text === query.value) orders.value = matches;
  },
  { immediate: true },
);
// The dialog moves the focus to its close button when it opens.
onMounted(() => requestAnimationFrame(() => field.value?.focus()));
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('scanner.name')">
    <input ref="field" v-model="query" v-bind="bind" type="search" autocomplete="off" />
  </FormField>
  <p v-if="query && orders?.length === 0" role="status">{{ t("scanner.noResults") }}</p>
  <OrderList
    v-for="tickets in orders"
    :key="tickets[0]?.id"
    class="order"
    :config
    :tickets
    :action
    @select="emit('select', $event)"
  />
</template>

<style scoped>
.order {
  padding-block-start: var(--gap);
  border-block-start: 1px solid var(--line);
}
</style>
