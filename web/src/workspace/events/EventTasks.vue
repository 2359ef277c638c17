<script setup lang="ts">
/** The organizer's tasks for one event: before, during and after it. */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { organizerId } from "@/teams/acting";
import DuplicateButton from "@/workspace/events/DuplicateButton.vue";
import { currentStage, eventTasks } from "@/workspace/events/tasks";
import { usePaymentSettings } from "@/workspace/payouts/queries";

const { event } = defineProps<{ event: Event }>();

const isSuspended = useIsOrganizerSuspended();
const { data: settings } = usePaymentSettings();
const stages = computed(() =>
  eventTasks(event, {
    isCreator: event.creatorId === organizerId.value,
    isSuspended: isSuspended.value,
    hasPayouts: settings.value?.payoutMode !== "none",
  }),
);
</script>

<template>
  <div class="stages">
    <section
      v-for="(tasks, stage) in stages"
      :key="stage"
      class="panel stack small"
      :class="{ current: stage === currentStage(event) }"
      :aria-label="t(`workspace.stage.${stage}`)"
    >
      <h2>{{ t(`workspace.stage.${stage}`) }}</h2>
      <p class="row small">
        <RouterLink v-for="{ label, to } in tasks" :key="label" :to="to" class="chip">
          {{ t(label) }}
        </RouterLink>
        <DuplicateButton v-if="stage === 'after'" :event="event" />
      </p>
    </section>
  </div>
</template>

<style scoped>
.stages {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 15rem), 1fr));
  gap: var(--gap-small);
}

section.panel {
  padding: 0.75rem 1rem;
}

section:not(:has(.chip)) {
  display: none;
}

h2 {
  color: var(--quiet);
  font-size: var(--step-0);
}

section.current {
  border-color: var(--accent);
}

.current h2 {
  color: var(--accent);
}
</style>
