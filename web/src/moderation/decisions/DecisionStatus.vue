<script setup lang="ts">
/** Whether a decision is in force, its appeal status and its date. */
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { moderationLabel } from "@/moderation/labels";

const { decision } = defineProps<{
  decision: { inForce: boolean; status: string; decidedAt: string; action?: string | null };
}>();
</script>

<template>
  <p class="row small">
    <span v-if="!decision.action" class="chip strong" :class="{ active: decision.inForce }">{{
      t(decision.inForce ? "decisions.inForce" : "decisions.ended")
    }}</span>
    <span v-if="decision.status !== 'decided'" class="chip">{{
      moderationLabel("status", decision.status)
    }}</span>
    <span class="quiet">{{ formatDateTime(decision.decidedAt) }}</span>
  </p>
</template>

<style scoped>
.active {
  color: var(--bad);
}
</style>
