<script setup lang="ts">
/** A refund policy in plain words, with the rights that every buyer has. */
import { t } from "@/kit/language";
import { describeRefundPolicy, type RefundTier } from "@/ticketing/prices/refundPolicy";

const { tiers } = defineProps<{ tiers: RefundTier[] }>();
</script>

<template>
  <div class="small">
    <h3>{{ t("refundPolicy.title") }}</h3>
    <p v-for="sentence in describeRefundPolicy(tiers)" :key="sentence">{{ sentence }}</p>
    <p class="quiet">{{ t("refundPolicy.always") }}</p>
  </div>
</template>

<style scoped>
h3 {
  font: inherit;
  font-weight: 650;
  letter-spacing: normal;
}
</style>
