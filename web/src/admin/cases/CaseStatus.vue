<script setup lang="ts">
/** The status of a case or decision. Statuses that need an administrator are highlighted. */
import { moderationLabel } from "@/moderation/labels";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { status } = defineProps<{ status: string }>();
</script>

<template>
  <StatusBadge :tone="['open', 'appealed'].includes(status) ? 'bad' : 'neutral'">{{
    moderationLabel("status", status)
  }}</StatusBadge>
</template>
