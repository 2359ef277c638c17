<script setup lang="ts">
/** The state of the payout account, and the buttons that open the provider's pages. */
import { useMutation } from "@pinia/colada";
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { showSaveError } from "@/moderation/errors";
import { can } from "@/teams/acting";
import { createDashboardLink, startOnboarding, type Seller } from "@/workspace/payouts/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";

/** `returnPath` is the page to which the provider sends the organizer back. */
const { seller, returnPath } = defineProps<{ seller: Seller; returnPath: string }>();

const TONES = {
  none: "neutral",
  onboarding: "neutral",
  active: "good",
  restricted: "bad",
  closed: "bad",
} as const;

const state = computed(() => seller.accountState);
const { mutate: onboard, isLoading } = useMutation({
  mutation: () => startOnboarding(location.origin + returnPath),
  onSuccess: (url) => location.assign(url),
  onError: (error) => showSaveError(error, "payouts.onboardingFailed"),
});
const hasDashboard = computed(() => state.value === "active" || state.value === "restricted");
const { mutate: openDashboard, isLoading: isOpening } = useMutation({
  mutation: createDashboardLink,
  onSuccess: (url) => location.assign(url),
  onError: (error) => showSaveError(error, "payouts.dashboardFailed"),
});
</script>

<template>
  <div class="stack">
    <p>
      <StatusBadge :tone="TONES[state]">{{ t(`payouts.accountState.${state}`) }}</StatusBadge>
    </p>
    <p>{{ t(`payouts.accountHint.${state}`) }}</p>
    <div
      v-for="payout in seller.failedBankPayouts"
      :key="payout.amount.currency"
      class="notice bad stack small"
      role="alert"
    >
      <p>{{ t("payouts.bankFailed", { money: formatPrice(payout.amount) }) }}</p>
      <p class="small">
        {{ formatDateTime(payout.createdAt) }} · <code>{{ payout.failure }}</code>
      </p>
    </div>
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
    <p v-if="hasDashboard && can('manage-payouts')">
      <button
        type="button"
        class="button"
        :aria-disabled="isOpening"
        @click="!isOpening && openDashboard()"
      >
        {{ t("payouts.openDashboard") }}
      </button>
    </p>
  </div>
</template>
