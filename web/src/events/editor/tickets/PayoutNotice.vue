<script setup lang="ts">
/** Says that paid tickets need an active payout account, and reports when there is one. */
import { computed, watch } from "vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { can } from "@/teams/acting";
import { usePaymentSettings, useSeller } from "@/workspace/payouts/queries";

const { isRejected } = defineProps<{
  /** Whether the server rejected the last save because the account is not active. */
  isRejected: boolean;
}>();
const emit = defineEmits<{ activated: [] }>();

const { data: settings } = usePaymentSettings();
const isRequired = computed(() => settings.value?.payoutMode === "connect");
const { data: seller, refetch } = useSeller(() => isRequired.value && can("manage-payouts"));
const state = computed(() => seller.value?.accountState);
const isShown = computed(() =>
  state.value ? isRequired.value && state.value !== "active" : isRejected,
);

watch(isShown, (shown) => shown && announce(t("editor.payoutRequired")));
watch(state, (current) => current === "active" && emit("activated"));
// The account may have been restricted since it was fetched.
watch(
  () => isRejected,
  (rejected) => rejected && can("manage-payouts") && void refetch(),
);
</script>

<template>
  <div v-if="isShown" class="notice stack">
    <p>
      {{ t("editor.payoutRequired") }}
      {{ t(can("manage-payouts") ? "editor.payoutRequiredHint" : "teams.ownerSetsUpPayouts") }}
    </p>
    <p v-if="can('manage-payouts')">
      <!-- A new tab leaves the editor open, with the ticket types that are not saved yet. -->
      <RouterLink :to="{ name: 'organizerPayouts' }" target="_blank" class="button">{{
        t("editor.payoutSetUp")
      }}</RouterLink>
    </p>
  </div>
</template>
