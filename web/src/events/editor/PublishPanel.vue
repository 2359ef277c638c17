<script setup lang="ts">
/** What an event still lacks, and the step that makes it, or its changes, public. */
import { computed, watch } from "vue";
import { effects, missing, NEEDED, type Form, type Needed } from "@/events/editor/form";
import { zoneLabel } from "@/events/editor/when/when";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { useSold } from "@/ticketing/queries";
import ScheduleChanges from "@/events/editor/tickets/ScheduleChanges.vue";

const { id, form, saved, hasPoster, isDraft, isChanged, isBusy } = defineProps<{
  id: string;
  form: Form;
  saved: Form;
  hasPoster: boolean;
  isDraft: boolean;
  isChanged: boolean;
  isBusy: boolean;
}>();
const emit = defineEmits<{ publish: [] }>();

const lacking = computed(() =>
  missing(form, hasPoster, new Date().toISOString(), isDraft ? undefined : saved.when),
);
const listed = computed(() =>
  NEEDED.filter((name) => name !== "tickets" || form.tickets.length > 0),
);
const zone = computed(() => zoneLabel(form.when.timeZone));
const told = computed(() => effects(saved, form));
const { sold, refetch } = useSold(() => id);
// People buy while this page is open.
watch(
  [() => told.value.isMoved, () => told.value.withdrawn.length],
  () => isDraft || void refetch(),
);

function go(name: Needed): void {
  const part = document.getElementById(`event-${name}`);
  const wrong = part?.querySelector<HTMLElement>("[aria-invalid], input:invalid");
  (wrong ?? part?.querySelector("input"))?.focus();
}

function publish(): void {
  const [first] = lacking.value;
  if (first) go(first);
  else if (!isBusy && (isDraft || isChanged)) emit("publish");
}
</script>

<template>
  <section class="panel stack" :aria-label="t('editor.publishTitle')">
    <h2>{{ t(isDraft ? "editor.publishTitle" : "editor.changesTitle") }}</h2>
    <ul v-if="isDraft || lacking.length" class="stack small list">
      <li v-for="name in listed" :key="name" class="row small">
        <AppIcon :name="lacking.includes(name) ? 'minus' : 'check'" />
        <button v-if="lacking.includes(name)" type="button" class="button plain" @click="go(name)">
          {{ t(`editor.needs.${name}`) }}
        </button>
        <span v-else>{{ t(`editor.has.${name}`, { zone }) }}</span>
      </li>
    </ul>
    <p v-if="isDraft" class="quiet small">{{ t("editor.publishHint") }}</p>
    <template v-else-if="isChanged">
      <p v-if="told.isMoved" class="notice small">{{ t("editor.movedHint", { sold: sold() }) }}</p>
      <ScheduleChanges v-if="told.isMoved" :form="form" :saved="saved" />
      <p v-for="one in told.withdrawn" :key="one.id" class="notice bad small">
        {{ t("editor.withdrawnHint", { name: one.name, sold: sold(one.id) }) }}
      </p>
      <p v-if="!told.isMoved && !told.withdrawn.length" class="quiet small">
        {{ t("editor.quietHint") }}
      </p>
    </template>
    <p v-else-if="!lacking.length" class="quiet small">{{ t("editor.unchanged") }}</p>
    <button
      type="button"
      class="button main"
      :aria-disabled="isBusy || lacking.length > 0 || (!isDraft && !isChanged)"
      @click="publish"
    >
      {{ t(isDraft ? "editor.publish" : "editor.saveChanges") }}
    </button>
  </section>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

li {
  flex-wrap: nowrap;
}

svg {
  flex: none;
  inline-size: 1.25rem;
  color: var(--accent);
}

li .button {
  min-block-size: 1.75rem;
  padding: 0;
  text-decoration: underline;
}
</style>
