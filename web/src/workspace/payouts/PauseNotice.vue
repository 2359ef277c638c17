<script setup lang="ts">
/** Says that payouts are paused after a change of the payout details, and until when. */
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import type { Seller } from "@/workspace/payouts/queries";

const { pause } = defineProps<{ pause: NonNullable<Seller["payoutPause"]> }>();
</script>

<template>
  <p class="notice">
    {{
      pause.endsAt
        ? t("payouts.pause.until", { date: formatDateTime(pause.endsAt) })
        : t("payouts.pause.disputed")
    }}
  </p>
</template>
