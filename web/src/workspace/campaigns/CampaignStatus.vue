<script setup lang="ts">
/** A campaign's state, with its time. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import type { Campaign } from "@/workspace/campaigns/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";

const TONES = {
  draft: "neutral",
  scheduled: "good",
  sending: "good",
  paused: "bad",
  done: "neutral",
} as const;

const { campaign } = defineProps<{ campaign: Campaign }>();

const time = computed(() =>
  campaign.status === "scheduled" ? campaign.sendAt : (campaign.startedAt ?? campaign.createdAt),
);
</script>

<template>
  <p class="row small">
    <StatusBadge :tone="TONES[campaign.status]">{{
      t(`campaigns.status.${campaign.status}`)
    }}</StatusBadge>
    <span v-if="time" class="quiet small">{{ formatDateTime(time) }}</span>
  </p>
</template>
