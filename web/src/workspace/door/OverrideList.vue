<script setup lang="ts">
/** The rejected tickets that a lead admitted anyway, with the person and the reason. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import AddedBy from "@/workspace/door/AddedBy.vue";
import { useScans } from "@/workspace/door/queries";
import { formatVenueTime } from "@/workspace/door/times";

const { eventId, timeZone } = defineProps<{ eventId: string; timeZone: string }>();

const list = useScans(eventId, "overrides");
const scans = computed(() => uniqueItems(list.data.value, ({ id }) => id));
</script>

<template>
  <QueryResult :query="list">
    <ul v-if="scans.length" class="overrides">
      <li v-for="scan in scans" :key="scan.id">
        <p v-if="scan.attendeeName" class="strong">{{ scan.attendeeName }}</p>
        <p>{{ scan.overrideReason }}</p>
        <p v-if="scan.overrideBy">{{ t("door.overrideBy", { name: scan.overrideBy }) }}</p>
        <p class="quiet small">{{ formatVenueTime(scan.at, timeZone) }} · {{ scan.deviceName }}</p>
        <AddedBy v-if="scan.actorId" :user-id="scan.actorId" />
      </li>
    </ul>
    <EmptyNotice v-else class="panel" :text="t('door.noOverrides')" />
    <LoadMoreButton :list="list" />
  </QueryResult>
</template>

<style scoped>
.overrides li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
  overflow-wrap: anywhere;
}
</style>
