<script setup lang="ts">
/** Says quietly whether what was typed is saved. */
import { computed, watch } from "vue";
import type { Failure } from "@/api/failure";
import type { SaveState } from "@/events/editor/saving/saving";
import { t } from "@/kit/language";
import { announce } from "@/kit/messages";
import { money } from "@/kit/money";

const { state, failure } = defineProps<{ state: SaveState; failure: Failure | null }>();

const isBad = computed(() => state === "failed" || state === "refused");
const words = computed(() => {
  // The least price is the payment provider's, and only told by a refusal.
  const [, least, currency] = /at least ([\d.]+) ([A-Z]{3})/.exec(failure?.message ?? "") ?? [];
  return currency
    ? t("editor.tooCheap", { least: money(Number(least), currency) })
    : t(`editor.state.${state}`);
});
watch(isBad, (bad) => announce(bad ? words.value : t("editor.state.saved")));
</script>

<template>
  <p class="small" :class="{ bad: isBad }">{{ words }}</p>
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
