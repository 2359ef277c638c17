<script setup lang="ts">
/** Names an entry's target and its event. The ID of a target without a name is collapsed. */
import { computed } from "vue";
import { useEvent } from "@/events/queries";
import { t } from "@/kit/language";
import { eventIdOf, type AuditEntry } from "@/moderation/audit/entries";

const { entry } = defineProps<{ entry: AuditEntry }>();
// The log stores no titles, because it outlives an erasure.
const { data: event } = useEvent(() => eventIdOf(entry) ?? "");
const isNamed = computed(
  () => entry.targetName || (event.value?.title && eventIdOf(entry) === entry.targetId),
);
</script>

<template>
  <p v-if="entry.targetName">{{ entry.targetName }}</p>
  <p v-if="event?.title">{{ event.title }}</p>
  <!-- The target of a read is a route. -->
  <p v-if="entry.action === 'data.read'">
    <code>{{ entry.targetId }}</code>
  </p>
  <details v-else-if="!isNamed" class="quiet">
    <summary>{{ t("audit.targetId") }}</summary>
    <code>{{ entry.targetId }}</code>
  </details>
</template>
