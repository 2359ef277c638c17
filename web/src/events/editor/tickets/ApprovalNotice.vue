<script setup lang="ts">
/** Explains that paid tickets need verification, and emits `approved` once it is granted. */
import { computed, watch } from "vue";
import { t } from "@/kit/language";
import { useVerification } from "@/moderation/verification/queries";
import { can, organizerId } from "@/teams/acting";
import { usePaymentSettings } from "@/workspace/payouts/queries";

const { isRejected } = defineProps<{
  /** Whether the server rejected the last save because the organization is not verified. */
  isRejected: boolean;
}>();
const emit = defineEmits<{ approved: [] }>();

const { data: settings } = usePaymentSettings();
const { data, refetch } = useVerification(() =>
  isRejected || settings.value?.requiresSellerApproval ? organizerId.value : "",
);
const isShown = computed(() => (data.value ? !data.value.isVerified : isRejected));

watch(isShown, (shown) => shown || emit("approved"));
// The verification may have been revoked since it was fetched.
watch(
  () => isRejected,
  (rejected) => rejected && void refetch(),
);
</script>

<template>
  <div v-if="isShown" class="notice stack">
    <p>{{ t("moderation.error.seller-approval-required") }} {{ t("verification.editorHint") }}</p>
    <p v-if="can('manage-payouts')">
      <RouterLink
        :to="{ name: 'organizerPayouts', hash: '#verification' }"
        target="_blank"
        class="button"
      >
        {{ t("verification.open") }}
      </RouterLink>
    </p>
    <p v-else>{{ t("verification.ownerOnly") }}</p>
  </div>
</template>
