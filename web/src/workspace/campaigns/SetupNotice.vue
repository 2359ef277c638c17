<script setup lang="ts">
/** Explains why the organization cannot send campaigns, if it cannot. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { mayOpen } from "@/teams/access";
import type { Setup } from "@/workspace/campaigns/queries";
import { usePaymentSettings } from "@/workspace/payouts/queries";

const { setup } = defineProps<{ setup: Setup }>();

const { data: settings } = usePaymentSettings();
// Without payments there is no payouts page, and verification is in the settings.
const verification = computed(() => ({
  name: settings.value?.payoutMode === "none" ? "organizerSettings" : "organizerPayouts",
  hash: "#verification",
}));
</script>

<template>
  <p v-if="!setup.isEmailEnabled" class="notice" role="status">
    {{ t("campaigns.error.email-disabled") }}
  </p>
  <p v-else-if="setup.pauseReason" class="notice bad" role="status">
    {{ t(`campaigns.senderPaused.${setup.pauseReason}`) }}
  </p>
  <p v-else-if="!setup.isVerified" class="notice" role="status">
    {{ t("campaigns.error.sender-not-verified") }}
    <RouterLink v-if="mayOpen('organizerPayouts')" :to="verification">{{
      t("campaigns.getVerified")
    }}</RouterLink>
  </p>
</template>
