<script setup lang="ts">
/** Edits the refund policy: a preset, or custom tiers. */
import { computed, nextTick, ref, useTemplateRef } from "vue";
import {
  MAX_TIERS,
  PRESETS,
  presetOf,
  sortedTiers,
  validatePolicy,
  type Preset,
  type Tier,
} from "@/events/editor/refunds/policy";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const tiers = defineModel<Tier[]>({ required: true });

const CHOICES = [...(Object.keys(PRESETS) as Preset[]), "custom" as const];
const list = useTemplateRef<HTMLElement>("list");
// Once the tiers are edited, they stay visible even if they happen to equal a preset.
const isCustom = ref(!presetOf(tiers.value));
const choice = computed({
  get: () => (isCustom.value ? "custom" : (presetOf(tiers.value) ?? "custom")),
  set: (value) => {
    isCustom.value = value === "custom";
    if (value !== "custom") tiers.value = sortedTiers(PRESETS[value]);
    else if (!tiers.value.length) tiers.value = sortedTiers(PRESETS.day);
  },
});
const problem = computed(() => validatePolicy(tiers.value));

function update(tier: Tier, field: keyof Tier, event: Event): void {
  const { value } = event.target as HTMLInputElement;
  tier[field] = /^\d+$/.test(value) ? Number(value) : null;
}

async function add(): Promise<void> {
  tiers.value.push({ hoursBefore: null, percent: null });
  await nextTick();
  list.value?.querySelector<HTMLElement>(".tier:nth-last-child(1 of .tier) input")?.focus();
}

function remove(index: number): void {
  tiers.value.splice(index, 1);
  list.value?.focus();
}
</script>

<template>
  <fieldset ref="list" class="stack" tabindex="-1">
    <legend>{{ t("editor.policy.title") }}</legend>
    <FormField v-slot="{ bind }" :label="t('editor.policy.label')" :hint="t('editor.policy.hint')">
      <select v-bind="bind" v-model="choice">
        <option v-for="name in CHOICES" :key="name" :value="name">
          {{ t(`editor.policy.preset.${name}`) }}
        </option>
      </select>
    </FormField>
    <template v-if="choice === 'custom'">
      <div
        v-for="(tier, index) in tiers"
        :key="index"
        class="tier"
        role="group"
        :aria-label="t('editor.policy.tier', { number: index + 1 })"
      >
        <FormField v-slot="{ bind }" :label="t('editor.policy.hours')">
          <input
            v-bind="bind"
            :value="tier.hoursBefore"
            inputmode="numeric"
            maxlength="4"
            required
            @input="update(tier, 'hoursBefore', $event)"
          />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('editor.policy.percent')">
          <input
            v-bind="bind"
            :value="tier.percent"
            inputmode="numeric"
            maxlength="3"
            required
            @input="update(tier, 'percent', $event)"
          />
        </FormField>
        <button
          type="button"
          class="button plain"
          :aria-label="t('editor.policy.remove', { number: index + 1 })"
          @click="remove(index)"
        >
          <AppIcon name="cross" />
        </button>
      </div>
      <p v-if="problem" class="error small" role="alert">{{ t(`editor.problem.${problem}`) }}</p>
      <p v-if="tiers.length < MAX_TIERS">
        <button type="button" class="button" @click="add">
          <AppIcon name="plus" />{{ t("editor.policy.add") }}
        </button>
      </p>
    </template>
  </fieldset>
</template>

<style scoped>
.tier {
  display: grid;
  gap: var(--gap-small);
  align-items: end;
  grid-template-columns: minmax(0, 1fr) minmax(0, 1fr) auto;
}

.error {
  color: var(--bad);
  font-weight: 650;
}
</style>
