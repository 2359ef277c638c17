<script setup lang="ts">
/** The state of the payout account, and the button that opens the provider's onboarding. */
import { useMutation } from "@pinia/colada";
import { computed } from "vue";
import { t } from "@/kit/language";
import { showSaveError } from "@/moderation/errors";
import { can } from "@/teams/acting";
import { startOnboarding, type Seller } from "@/workspace/payouts/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { seller } = defineProps<{ seller: Seller }>();

const TONES = {
  none: "neutral",
  onboarding: "neutral",
  active: "good",
  restricted: "bad",
  closed: "bad",
} as const;

const state = computed(() => seller.accountState);
const { mutate: onboard, isLoading } = useMutation({
  mutation: () => startOnboarding(location.origin + location.pathname),
  onSuccess: (url) => location.assign(url),
  onError: (error) => showSaveError(error, "payouts.onboardingFailed"),
});
</script>

<template>
  <div class="stack">
    <p>
      <StatusBadge :tone="TONES[state]">{{ t(`payouts.accountState.${state}`) }}</StatusBadge>
    </p>
    <p>{{ t(`payouts.accountHint.${state}`) }}</p>
    <template v-if="state !== 'active' && can('manage-payouts')">
      <p v-if="seller.details">
        <button
          type="button"
          class="button main"
          :aria-disabled="isLoading"
          @click="!isLoading && onboard()"
        >
          {{ t(`payouts.accountAction.${state}`) }}
        </button>
      </p>
      <p v-else class="quiet">{{ t("payouts.detailsFirst") }}</p>
    </template>
  </div>
</template>
