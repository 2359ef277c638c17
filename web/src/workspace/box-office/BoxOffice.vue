<script setup lang="ts">
/** An event's box office: the voids to decide, the shifts and the door prices. */
import { can } from "@/teams/acting";
import DoorPriceList from "@/workspace/box-office/DoorPriceList.vue";
import PendingVoids from "@/workspace/box-office/PendingVoids.vue";
import ShiftList from "@/workspace/box-office/ShiftList.vue";

defineProps<{ eventId: string; timeZone: string; startsAt?: string | null }>();
</script>

<template>
  <div class="stack large box-office">
    <PendingVoids :event-id :time-zone />
    <DoorPriceList :event-id :time-zone :starts-at />
    <ShiftList v-if="can('read-sales')" :event-id :time-zone />
  </div>
</template>

<style scoped>
.box-office :deep(h2) {
  font-size: var(--step-1);
}
</style>
