<script setup lang="ts">
/**
 * Warns that a refund after the payout becomes a debt.
 *
 * The slot holds the confirmation button, which should stay disabled while `isChecking` is true.
 */
import { computed } from "vue";
import { t } from "@/kit/language";
import { can } from "@/teams/acting";
import { useSettlement } from "@/workspace/payouts/queries";
import { isPaidOut } from "@/workspace/payouts/statement";

const { eventId } = defineProps<{ eventId: string }>();
defineSlots<{ default(props: { isChecking: boolean }): unknown }>();

const { data, error, isLoading } = useSettlement(eventId);
const warning = computed(() => {
  if (!can("read-finances")) return t("teams.refundWarning");
  if (data.value && isPaidOut(data.value)) return t("payouts.refundWarning");
  return error.value ? t("payouts.refundWarningUnknown") : "";
});
</script>

<template>
  <p v-if="warning" class="notice bad" role="alert">{{ warning }}</p>
  <slot :is-checking="isLoading" />
</template>
