<script setup lang="ts">
/** Edits price phases, such as early-bird prices, that apply before the regular price. */
import { nextTick, useTemplateRef } from "vue";
import PriceInput from "@/events/editor/tickets/PriceInput.vue";
import type { Phase } from "@/events/editor/tickets/tickets";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { currency, error } = defineProps<{ currency: string; error: string }>();
const phases = defineModel<Phase[]>({ required: true });

const MAX_PHASES = 10;
const list = useTemplateRef<HTMLElement>("list");

async function add(): Promise<void> {
  const name = phases.value.length ? "" : t("editor.earlyBird");
  phases.value.push({ name, until: "", quantity: undefined, price: null });
  await nextTick();
  list.value?.querySelector<HTMLElement>(".phase:nth-last-child(1 of .phase) input")?.focus();
}

/** Text that is not a whole number becomes 0, which fails validation instead of being ignored. */
function parseQuantity(event: Event): number | undefined {
  const text = (event.target as HTMLInputElement).value.trim();
  if (!text) return undefined;
  return /^\d+$/.test(text) ? Number(text) : 0;
}

function remove(index: number): void {
  phases.value.splice(index, 1);
  list.value?.focus();
}
</script>

<template>
  <fieldset ref="list" class="stack small" tabindex="-1">
    <legend :class="{ unseen: !phases.length }">{{ t("editor.phases") }}</legend>
    <p v-if="phases.length" class="quiet small">{{ t("editor.phasesHint") }}</p>
    <div v-for="(phase, index) in phases" :key="index" class="phase">
      <FormField v-slot="{ bind }" :label="t('editor.phaseName')">
        <input v-bind="bind" v-model="phase.name" maxlength="60" autocomplete="off" />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.price', { currency })">
        <PriceInput v-bind="bind" v-model="phase.price" :currency="currency" required />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.until')">
        <input v-bind="bind" v-model="phase.until" type="datetime-local" />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.phaseQuantity')">
        <input
          v-bind="bind"
          :value="phase.quantity"
          inputmode="numeric"
          maxlength="6"
          @input="phase.quantity = parseQuantity($event)"
        />
      </FormField>
      <button
        type="button"
        class="button plain"
        :aria-label="t('editor.phaseRemove', { number: index + 1 })"
        @click="remove(index)"
      >
        <AppIcon name="cross" />
      </button>
    </div>
    <p v-if="error" class="error small" role="alert">{{ error }}</p>
    <p v-if="phases.length < MAX_PHASES" class="row">
      <button type="button" class="button" @click="add">
        <AppIcon name="plus" />{{ t("editor.phaseAdd") }}
      </button>
      <span v-if="!phases.length" class="quiet small">{{ t("editor.phasesIntro") }}</span>
    </p>
  </fieldset>
</template>

<style scoped>
legend {
  font: inherit;
  font-weight: 650;
}

.phase {
  display: grid;
  gap: var(--gap-small);
  align-items: end;
  grid-template-columns: minmax(0, 2fr) minmax(0, 1fr) auto;
  padding-block: var(--gap-small);
  border-block-start: 1px solid var(--line);
}

.phase > button {
  grid-area: 1 / 3;
}

.phase > :nth-child(3) {
  grid-column: 1;
}

/* The date and time input needs the full row. */
@media (width < 40rem) {
  .phase > :nth-child(3),
  .phase > :nth-child(4) {
    grid-column: 1 / -1;
  }
}

.error {
  color: var(--bad);
  font-weight: 650;
}

/* A new phase is incomplete at first, so the message is only a hint while the user fills it in. */
fieldset:has(.phase:focus-within) .error {
  color: var(--quiet);
}
</style>
