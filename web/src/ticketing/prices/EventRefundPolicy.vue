<script setup lang="ts">
/** The refund policy that applies to new orders for an event. */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import type { RefundTier } from "@/ticketing/prices/refundPolicy";
import RefundPolicy from "@/ticketing/prices/RefundPolicy.vue";

/** `quotedTiers` is the policy from a quote, which is more recent than the event's cached one. */
const { eventId, quotedTiers = undefined } = defineProps<{
  eventId: string;
  quotedTiers?: RefundTier[];
}>();

const { data, error, refetch } = useQuery({
  key: () => ["ticketing", "buyer refund policy", eventId],
  query: async () => {
    const params = { path: { event_id: eventId } };
    return (await body(ticketing.GET("/events/{event_id}", { params }))).refundPolicy ?? [];
  },
});
const tiers = computed(() => quotedTiers ?? data.value);

defineExpose({ tiers, refetch });
</script>

<template>
  <RefundPolicy v-if="tiers" :tiers="tiers" />
  <p v-else-if="error" class="row apart small">
    {{ t("refundPolicy.unavailable") }}
    <button type="button" class="button" @click="refetch()">{{ t("retry") }}</button>
  </p>
  <div v-else class="skeleton" aria-busy="true" />
</template>

<style scoped>
.skeleton {
  min-block-size: 5rem;
}
</style>
