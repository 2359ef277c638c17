<script setup lang="ts">
/** Explains why the organization cannot send campaigns, if it cannot. */
import { t } from "@/kit/language";
import { mayOpen } from "@/teams/access";
import type { Setup } from "@/workspace/campaigns/queries";

const { setup } = defineProps<{ setup: Setup }>();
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
    <RouterLink v-if="mayOpen('organizerPayouts')" :to="{ name: 'organizerSettings' }">{{
      t("campaigns.getVerified")
    }}</RouterLink>
  </p>
</template>
