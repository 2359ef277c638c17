<script setup lang="ts">
/** A night of a series, with its state and the decision that it may need. */
import { computed } from "vue";
import { body, events } from "@/api/client";
import RemoveEvent from "@/events/editor/actions/RemoveEvent.vue";
import { eventRoute } from "@/events/routes";
import { publicationText } from "@/events/series/publication";
import { errorText, seriesParams, useSeriesMutation, type Night } from "@/events/series/queries";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { seriesId, night, mayEdit } = defineProps<{
  seriesId: string;
  night: Night;
  mayEdit: boolean;
}>();
defineEmits<{ removed: [] }>();

const event = computed(() => night.event);
const day = computed(() => formatDay(event.value) || t("series.noDate"));
const isDraft = computed(() => event.value.status === "DRAFT");
const isOpen = computed(() => isDraft.value || event.value.status === "PUBLISHED");
const status = computed(() => {
  if (isDraft.value) return publicationText(event.value) || t("series.draft");
  if (event.value.isHidden) return t("moderation.hidden");
  return t(event.value.status === "CANCELLED" ? "event.cancelled" : "series.published");
});
const tone = computed(() => {
  const { publicationFailure, isHidden, status } = event.value;
  if (publicationFailure || isHidden || status === "CANCELLED") return "bad";
  return isDraft.value ? "neutral" : "good";
});
const edited = computed(() => night.edited.map((field) => t(`series.field.${field}`)).join(", "));
const target = computed(() =>
  night.moveTo ? `${formatDay(night.moveTo)} · ${formatTimeRange(night.moveTo)}` : "",
);
const { mutate, isLoading, error } = useSeriesMutation((action: "keep" | "move") =>
  body(
    events.POST("/series/{series_id}/decisions", {
      params: seriesParams(seriesId),
      body: { eventId: event.value.eventId, action },
    }),
  ),
);
</script>

<template>
  <li class="panel stack small">
    <div class="row apart">
      <div>
        <h3>{{ [day, formatTimeRange(event)].filter(Boolean).join(" · ") }}</h3>
        <p>{{ event.title || t("event.untitled") }}</p>
        <StatusBadge :tone="tone">{{ status }}</StatusBadge>
        <p v-if="edited" class="quiet small">{{ t("series.ownFields", { fields: edited }) }}</p>
      </div>
      <p class="row small">
        <RouterLink v-if="!isDraft" :to="eventRoute(event)" class="chip">
          {{ t("workspace.viewEvent") }} <span class="unseen">{{ day }}</span>
        </RouterLink>
        <RouterLink
          v-if="mayEdit && isOpen"
          :to="{ name: 'editEvent', params: { id: event.eventId } }"
          class="chip"
        >
          {{ t("edit") }} <span class="unseen">{{ day }}</span>
        </RouterLink>
      </p>
    </div>
    <template v-if="night.decision">
      <p class="notice">{{ t(`series.decide.${night.decision}`, { to: target }) }}</p>
      <div v-if="mayEdit" class="row small" role="group" :aria-label="day">
        <button
          type="button"
          class="button"
          :aria-disabled="isLoading"
          @click="isLoading || mutate('keep')"
        >
          {{ t("series.keep") }}
        </button>
        <button
          v-if="night.decision === 'move'"
          type="button"
          class="button"
          :aria-disabled="isLoading"
          @click="isLoading || mutate('move')"
        >
          {{ t("series.move") }}
        </button>
        <RemoveEvent :id="event.eventId" :is-draft="isDraft" @removed="$emit('removed')" />
      </div>
      <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    </template>
  </li>
</template>

<style scoped>
li.panel {
  padding: 1rem;
}
</style>
