<script setup lang="ts">
/** The state of a settlement or of one of its payouts. */
import { t } from "@/kit/language";
import type { Settlement } from "@/workspace/payouts/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { state } = defineProps<{ state: Settlement["state"] }>();

const TONES: Partial<Record<Settlement["state"], "good" | "bad">> = { sent: "good", failed: "bad" };
</script>

<template>
  <StatusBadge :tone="TONES[state] ?? 'neutral'">{{ t(`payouts.state.${state}`) }}</StatusBadge>
</template>
