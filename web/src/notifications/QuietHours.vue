<script setup lang="ts">
/** From which hour until which one nothing is mailed or pushed, by the reader's clock. */
import { computed } from "vue";
import { locale, t } from "@/kit/language";
import { ownZone } from "@/kit/time";
import type { Preferences } from "@/notifications/queries";

type Hours = Preferences["quietHours"];

const { hours, timeZone } = defineProps<{ hours: Hours; timeZone: string }>();
const emit = defineEmits<{ change: [hours: Hours] }>();

const NIGHT = { begin: 23, end: 8 };
const names = computed(() => {
  const clock = new Intl.DateTimeFormat(locale.value, { timeStyle: "short", timeZone: "UTC" });
  return Array.from({ length: 24 }, (_, hour) => clock.format(Date.UTC(2026, 0, 1, hour)));
});

function choose(end: "begin" | "end", { target }: Event): void {
  emit("change", { ...(hours ?? NIGHT), [end]: Number((target as HTMLSelectElement).value) });
}
</script>

<template>
  <fieldset class="stack small">
    <legend class="unseen">{{ t("notifications.quiet") }}</legend>
    <label class="row">
      <input
        type="checkbox"
        :checked="hours !== null"
        @change="emit('change', hours ? null : NIGHT)"
      />
      {{ t("notifications.quiet") }}
    </label>
    <p v-if="hours" class="row small">
      <label v-for="end in ['begin', 'end'] as const" :key="end" class="row small">
        {{ t(`notifications.quiet.${end}`) }}
        <select :value="hours[end]" @change="choose(end, $event)">
          <option v-for="(name, hour) in names" :key="hour" :value="hour">{{ name }}</option>
        </select>
      </label>
    </p>
    <p class="quiet small">
      {{ t("notifications.quietHint", { zone: hours ? timeZone : ownZone() }) }}
    </p>
  </fieldset>
</template>

<style scoped>
select {
  inline-size: auto;
}
</style>
