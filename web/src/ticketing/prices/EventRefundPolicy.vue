<script setup lang="ts">
/** The refund policy that applies to new orders for an event. */
import { computed } from "vue";
import { t } from "@/kit/language";
import type { RefundTier } from "@/ticketing/prices/refundPolicy";
import RefundPolicy from "@/ticketing/prices/RefundPolicy.vue";
import { useSaleTerms } from "@/ticketing/queries";

/** `quotedTiers` is the policy from a quote, which is more recent than the event's cached one. */
const { eventId, quotedTiers = undefined } = defineProps<{
  eventId: string;
  quotedTiers?: RefundTier[];
}>();

const { data, error, refetch } = useSaleTerms(() => eventId);
const tiers = computed(() => quotedTiers ?? (data.value && (data.value.refundPolicy ?? [])));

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
