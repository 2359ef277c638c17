<script setup lang="ts">
/** Lists the sale ends and price phases that move when a rescheduled event is saved. */
import { computed } from "vue";
import type { Form } from "@/events/editor/form";
import { locale, t } from "@/kit/language";

const { form, saved } = defineProps<{ form: Form; saved: Form }>();

const lines = computed(() =>
  form.tickets.flatMap(({ id, name, saleEnd, phases }) => {
    const before = saved.tickets.find((ticket) => ticket.id === id);
    const changes = phases
      .filter(({ until }, index) => until && until !== before?.phases[index]?.until)
      .map(({ until }) => t("editor.phaseMoved", { name, moment: format(until) }));
    if (saleEnd && saleEnd !== before?.saleEnd) {
      changes.push(t("editor.saleEndMoved", { name, moment: format(saleEnd) }));
    }
    return changes;
  }),
);

/** Formats the venue's local time as it is, without converting it. */
function format(localTime: string): string {
  const options = { dateStyle: "medium", timeStyle: "short", timeZone: "UTC" } as const;
  return new Date(`${localTime}Z`).toLocaleString(locale.value, options);
}
</script>

<template>
  <p v-for="line in lines" :key="line" class="notice small">{{ line }}</p>
</template>
