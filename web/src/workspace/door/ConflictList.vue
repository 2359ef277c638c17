<script setup lang="ts">
/** The scans that the server would have rejected, repeated undos and uncounted walk-ins. */
import { computed, watch } from "vue";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, tOr } from "@/kit/language";
import { useScans, type DoorRules } from "@/workspace/door/queries";
import { formatVenueTime } from "@/workspace/door/times";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { eventId, timeZone, rules, count } = defineProps<{
  eventId: string;
  timeZone: string;
  rules: DoorRules;
  count: number;
}>();

const list = useScans(eventId, "conflicts");
const scans = computed(() => uniqueItems(list.data.value, ({ id }) => id));
watch(
  () => count,
  () => void list.refetch(),
);

function describe(scan: { at: string; gateId?: string | null; deviceName?: string | null }) {
  const gate = rules.gates.find(({ id }) => id === scan.gateId);
  const parts = [formatVenueTime(scan.at, timeZone), gate?.name, scan.deviceName];
  return parts.filter(Boolean).join(" · ");
}
</script>

<template>
  <section class="stack">
    <h2>{{ t("door.conflicts", { count }) }}</h2>
    <p class="quiet">{{ t("door.conflictsHint") }}</p>
    <QueryResult :query="list">
      <ul>
        <li v-for="scan in scans" :key="scan.id">
          <StatusBadge tone="bad">
            {{ tOr(`door.conflict.${scan.conflict}`, t("door.conflict.other")) }}
          </StatusBadge>
          <p v-if="scan.attendeeName" class="strong">{{ scan.attendeeName }}</p>
          <p class="quiet small">{{ describe(scan) }}</p>
          <p v-if="scan.conflictsWith" class="quiet small">
            {{ t("door.earlierScan", { scan: describe(scan.conflictsWith) }) }}
          </p>
        </li>
      </ul>
      <LoadMoreButton :list="list" />
    </QueryResult>
  </section>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
  overflow-wrap: anywhere;
}
</style>
