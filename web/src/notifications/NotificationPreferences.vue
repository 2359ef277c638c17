<script setup lang="ts">
/** The notification preferences. Each change is saved immediately. */
import { computed } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import ChannelTable from "@/notifications/ChannelTable.vue";
import { usePreferences } from "@/notifications/queries";
import QuietHours from "@/notifications/QuietHours.vue";
import WebPushToggle from "@/notifications/WebPushToggle.vue";

const { query: preferences, change } = usePreferences();
const isDaily = computed({
  get: () => preferences.data.value?.daily ?? false,
  set: (daily) => change(() => ({ daily })),
});
</script>

<template>
  <QueryResult v-slot="{ data }" :query="preferences">
    <div class="stack large">
      <WebPushToggle />
      <ChannelTable :preferences="data" @change="change" />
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
  </QueryResult>
</template>

<style scoped>
.choice {
  flex-wrap: nowrap;
}

.hint {
  display: block;
}
</style>
