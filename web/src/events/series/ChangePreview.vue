<script setup lang="ts">
/** Lists what a change of a series does to each night, with the button that applies it. */
import { useQuery } from "@pinia/colada";
import {
  changeSeries,
  errorText,
  useSeriesMutation,
  type Change,
  type Effects,
  type Field,
} from "@/events/series/queries";
import { describeTicketChange } from "@/events/series/ticketChanges";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";
import { showToast } from "@/kit/toasts";

type NightEffect = Effects["nights"][number];

const { id, change, label } = defineProps<{ id: string; change: Change; label: string }>();
const emit = defineEmits<{ applied: [] }>();

const { data: effects, error: previewError } = useQuery({
  key: () => ["series-preview", id, JSON.stringify(change)],
  query: () => changeSeries(id, change, true),
  staleTime: 0,
  gcTime: 0,
});
const { mutateAsync, isLoading, error } = useSeriesMutation(() => changeSeries(id, change));

const names = (fields: Field[]) => fields.map((field) => t(`series.field.${field}`)).join(", ");

function lines(night: NightEffect): string[] {
  const to = night.moveTo ? `${formatDay(night.moveTo)} · ${formatTimeRange(night.moveTo)}` : "";
  const changed = night.changed.filter((field) => field !== "time");
  return [
    night.isDeleted && t("series.effect.deleted"),
    night.changed.includes("time") && t("series.effect.moved", { to }),
    changed.length > 0 && t("series.effect.changed", { fields: names(changed) }),
    night.kept.length > 0 && t("series.effect.kept", { fields: names(night.kept) }),
    ...night.tickets.map(describeTicketChange),
  ].filter((line) => line !== false);
}

function warnings(night: NightEffect): string[] {
  return [
    night.blockedBy && t("series.effect.blocked"),
    night.decision && t(`series.effect.decide.${night.decision}`),
    night.notifiesBuyers && t("series.effect.notifies"),
  ].filter((line) => typeof line === "string");
}

async function apply(): Promise<void> {
  if (!effects.value || isLoading.value || !(await mutateAsync().catch(() => null))) return;
  showToast(t("series.changed"));
  emit("applied");
}
</script>

<template>
  <section class="stack" :aria-label="t('series.preview')">
    <h3>{{ t("series.preview") }}</h3>
    <p v-if="previewError" class="notice bad" role="alert">{{ errorText(previewError) }}</p>
    <div v-else-if="!effects" class="skeleton" aria-busy="true" />
    <template v-else>
      <ul v-if="effects.nights.length" class="stack small">
        <li v-for="night in effects.nights" :key="night.eventId">
          <p class="strong">{{ night.times ? formatDay(night.times) : t("series.noDate") }}</p>
          <p v-for="line in lines(night)" :key="line" class="small">{{ line }}</p>
          <p v-for="line in warnings(night)" :key="line" class="small warning">{{ line }}</p>
        </li>
      </ul>
      <p v-else class="quiet">{{ t("series.effect.none") }}</p>
      <p v-if="effects.newDates.length">
        {{
          t("series.effect.new", {
            dates: effects.newDates.map((nightOf) => formatDay({ nightOf })).join(" · "),
          })
        }}
      </p>
    </template>
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button
        type="button"
        class="button main"
        :aria-disabled="!effects || isLoading"
        @click="apply"
      >
        {{ label }}
      </button>
    </p>
  </section>
</template>

<style scoped>
.skeleton {
  min-block-size: 6rem;
}

li {
  padding-block-end: var(--gap-small);
  border-block-end: 1px solid var(--line);
}

.warning {
  color: var(--bad);
  font-weight: 650;
}
</style>
