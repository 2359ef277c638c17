<script setup lang="ts">
/** Switches between the two pages of the audience section. */
import { t } from "@/kit/language";

const { current } = defineProps<{ current: "subscribers" | "campaigns" }>();
</script>

<template>
  <p class="row small">
    <RouterLink
      :to="{ name: 'organizerAudience' }"
      class="chip"
      :aria-current="current === 'subscribers'"
      >{{ t("campaigns.subscribers") }}</RouterLink
    >
    <RouterLink
      :to="{ name: 'organizerCampaigns' }"
      class="chip"
      :aria-current="current === 'campaigns'"
      >{{ t("campaigns.title") }}</RouterLink
    >
  </p>
</template>
