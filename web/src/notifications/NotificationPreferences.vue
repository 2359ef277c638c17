<script setup lang="ts">
/** What somebody is told, and how: each choice counts at once. */
import { computed } from "vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import { t } from "@/kit/language";
import DeviceSwitch from "@/notifications/DeviceSwitch.vue";
import KindTable from "@/notifications/KindTable.vue";
import { usePreferences } from "@/notifications/queries";
import QuietHours from "@/notifications/QuietHours.vue";

const { query: preferences, change } = usePreferences();
const isDaily = computed({
  get: () => preferences.data.value?.daily ?? false,
  set: (daily) => change(() => ({ daily })),
});
</script>

<template>
  <LoadedData v-slot="{ data }" :query="preferences">
    <div class="stack large">
      <DeviceSwitch />
      <KindTable :preferences="data" @change="change" />
      <label class="row choice">
        <input v-model="isDaily" type="checkbox" />
        <span>
          {{ t("notifications.daily") }}
          <span class="quiet small hint">{{ t("notifications.dailyHint") }}</span>
        </span>
      </label>
      <QuietHours
        :hours="data.quietHours"
        :time-zone="data.timeZone"
        @change="(quietHours) => change(() => ({ quietHours }))"
      />
    </div>
  </LoadedData>
</template>

<style scoped>
.choice {
  flex-wrap: nowrap;
}

.hint {
  display: block;
}
</style>
