<script setup lang="ts">
/** Shows the editor's save status. */
import { computed, watch } from "vue";
import type { ApiError } from "@/api/errors";
import type { SaveState } from "@/events/editor/saving/saving";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { announce } from "@/kit/toasts";
import { moderationError } from "@/moderation/errors";

const { state, failure } = defineProps<{ state: SaveState; failure: ApiError | null }>();

const isError = computed(() => state === "failed" || state === "refused");
const text = computed(() => {
  const restriction = moderationError(failure);
  if (restriction) return restriction;
  if (failure?.code === "payout-account-required") return t("editor.state.payoutRequired");
  // The payment provider's minimum price is available only from the error message.
  const [, minimum, currency] = /at least ([\d.]+) ([A-Z]{3})/.exec(failure?.message ?? "") ?? [];
  return currency
    ? t("editor.belowMinimumPrice", { least: formatMoney(Number(minimum), currency) })
    : t(`editor.state.${state}`);
});
watch(isError, (hasError) => announce(hasError ? text.value : t("editor.state.saved")));
</script>

<template>
  <p class="small" :class="{ bad: isError }">{{ text }}</p>
</template>

<style scoped>
p {
  color: var(--quiet);
}

.bad {
  color: var(--bad);
  font-weight: 650;
}
</style>
