<script setup lang="ts">
/** The organization's verification status, and the button that requests a review. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { computed, useTemplateRef } from "vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { moderationLabel } from "@/moderation/labels";
import { can } from "@/teams/acting";
import {
  requestVerification,
  sellerKey,
  usePaymentSettings,
  type Seller,
} from "@/workspace/payouts/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { seller } = defineProps<{ seller: Seller }>();

const TONES = {
  none: "neutral",
  pending: "neutral",
  verified: "good",
  rejected: "bad",
  revoked: "bad",
} as const;

const cache = useQueryCache();
const { data: settings } = usePaymentSettings();
const state = computed(() => seller.verification?.state ?? "none");
useFocusFallback(useTemplateRef("section"));

const { mutate, isLoading } = useMutation({
  mutation: requestVerification,
  onSuccess: () => showToast(t("moderation.action.verification.request")),
  onError: (error) => showSaveError(error, "problem.generic"),
  onSettled: () => cache.invalidateQueries({ key: sellerKey() }).catch(() => undefined),
});
</script>

<template>
  <section
    id="verification"
    ref="section"
    class="stack"
    tabindex="-1"
    :aria-label="t('verification.title')"
  >
    <h2>{{ t("verification.title") }}</h2>
    <div class="panel stack">
      <StatusBadge :tone="TONES[state]">{{ moderationLabel("verification", state) }}</StatusBadge>
      <p v-if="seller.verification?.reason" class="strong">
        {{ moderationLabel("verificationReason", seller.verification.reason) }}
      </p>
      <p>{{ t(`verification.hint.${state === "revoked" ? "rejected" : state}`) }}</p>
      <p v-if="settings?.requiresSellerApproval && state !== 'verified'" class="notice">
        {{ t("moderation.error.seller-approval-required") }}
        {{ t("verification.denialStopsSales") }}
      </p>
      <template v-if="state !== 'pending' && state !== 'verified'">
        <p v-if="!can('manage-payouts')" class="quiet">{{ t("verification.ownerOnly") }}</p>
        <p v-else-if="!seller.details" class="quiet">{{ t("payouts.detailsFirst") }}</p>
        <p v-else>
          <button type="button" class="button" :aria-disabled="isLoading" @click="mutate()">
            {{ t("verification.request") }}
          </button>
        </p>
      </template>
    </div>
  </section>
</template>
