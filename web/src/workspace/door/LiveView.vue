<script setup lang="ts">
/** The current headcount, with warnings about the capacity, silent devices and conflicts. */
import { computed } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import ArrivalChart from "@/workspace/door/ArrivalChart.vue";
import ConflictList from "@/workspace/door/ConflictList.vue";
import { useLive, type DoorRules } from "@/workspace/door/queries";
import { formatVenueTime } from "@/workspace/door/times";
import { formatCount, formatShare } from "@/workspace/reports/numbers";

const { eventId, timeZone, rules } = defineProps<{
  eventId: string;
  timeZone: string;
  rules: DoorRules;
}>();

const COUNTS = ["entries", "exits", "walkIns"] as const;

const live = useLive(eventId);
const silentDevices = computed(() => live.data.value?.devices.filter(({ isSilent }) => isSilent));
</script>

<template>
  <QueryResult v-slot="{ data }" :query="live">
    <p v-if="live.error.value" class="notice bad" role="alert">{{ t("door.stale") }}</p>
    <p v-if="data.isNearCapacity" class="notice bad strong" role="alert">
      {{ t(data.inside >= (data.capacity ?? 0) ? "door.full" : "door.nearCapacity") }}
    </p>
    <p v-for="device in silentDevices" :key="device.id" class="notice" role="status">
      {{
        t("door.silent", {
          name: device.name,
          time: formatVenueTime(device.lastSeenAt ?? device.createdAt, timeZone),
        })
      }}
    </p>
    <dl class="number">
      <div class="panel">
        <dt>{{ t("door.inside") }}</dt>
        <dd class="value">{{ formatCount(data.inside) }}</dd>
        <dd v-if="data.capacity" class="quiet">
          {{ t("reports.ofCapacity", { share: formatShare(data.inside, data.capacity) }) }}
        </dd>
      </div>
      <div v-for="count in COUNTS" :key="count" class="panel">
        <dt>{{ t(`door.${count}`) }}</dt>
        <dd class="value">{{ formatCount(data[count]) }}</dd>
      </div>
    </dl>
    <div class="row reports">
      <ArrivalChart :arrivals="data.arrivals" :time-zone="timeZone" />
      <div class="panel gates" tabindex="0" role="group" :aria-label="t('door.gates')">
        <table class="number">
          <thead>
            <tr>
              <th scope="col">{{ t("door.gate") }}</th>
              <th v-for="count in COUNTS" :key="count" scope="col">{{ t(`door.${count}`) }}</th>
            </tr>
          </thead>
          <tbody>
            <tr v-for="gate in data.gates" :key="gate.gateId ?? ''">
              <th scope="row">
                {{ gate.name ?? t(gate.gateId ? "door.removedGate" : "door.byAccount") }}
              </th>
              <td v-for="count in COUNTS" :key="count">{{ formatCount(gate[count]) }}</td>
            </tr>
          </tbody>
        </table>
      </div>
    </div>
    <ConflictList
      v-if="data.conflicts"
      :event-id="eventId"
      :time-zone="timeZone"
      :rules="rules"
      :count="data.conflicts"
    />
    <p v-else class="quiet">{{ t("door.noConflicts") }}</p>
  </QueryResult>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: var(--gap);
  font-size: var(--step--1);
}

.value {
  font: 700 var(--step-2) / 1.3 var(--display);
}

.reports {
  align-items: start;
}

.reports > * {
  flex: 1 1 19rem;
  min-inline-size: 0;
}

.gates {
  overflow-x: auto;
}

@media (width >= 48rem) {
  dl {
    grid-template-columns: repeat(4, minmax(0, 1fr));
  }
}
</style>
