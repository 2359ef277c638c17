<script setup lang="ts">
/** A series for its organizer: its link, its rule and its upcoming nights. */
import { computed, onUnmounted, watch } from "vue";
import { useRoute } from "vue-router";
import OwnToolsNotice from "@/events/series/OwnToolsNotice.vue";
import {
  changeSeries,
  errorText,
  useSchedule,
  useSeriesMutation,
  type Night,
} from "@/events/series/queries";
import { serverNow } from "@/kit/clock";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDay, parseUtc } from "@/kit/time";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { canForAllEvents } from "@/teams/acting";
import LinkField from "@/workspace/selling/LinkField.vue";
import NightRow from "@/workspace/series/NightRow.vue";
import SeriesActions from "@/workspace/series/SeriesActions.vue";
import { summaryOf } from "@/workspace/series/summary";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const POLL_MS = 2_000;
const MAX_POLLS = 30;

const id = String(useRoute().params.id);
const schedule = useSchedule(() => id);
const isSuspended = useIsOrganizerSuspended();
const mayEdit = computed(() => canForAllEvents("edit-events") && !isSuspended.value);
const hasFailures = computed(() =>
  schedule.data.value?.nights.some(
    ({ event }) => event.publicationFailure && event.publicationFailure !== "date-passed",
  ),
);
const {
  mutate: resume,
  isLoading,
  error,
} = useSeriesMutation(() => changeSeries(id, { retry: true }));

const urlOf = (slug: string) => new URL(`/series/${slug}`, location.origin).href;

function isDue({ event: { publishAt, publicationFailure, publicationHeld } }: Night): boolean {
  if (!publishAt || publicationFailure || publicationHeld) return false;
  return parseUtc(publishAt).getTime() <= serverNow();
}

// New nights publish themselves within seconds.
let timer = 0;
let polls = 0;
watch(
  schedule.data,
  (data) => {
    clearTimeout(timer);
    polls = data?.nights.some(isDue) ? polls + 1 : 0;
    if (polls > 0 && polls <= MAX_POLLS)
      timer = window.setTimeout(() => void schedule.refetch(), POLL_MS);
  },
  { immediate: true },
);
onUnmounted(() => clearTimeout(timer));
</script>

<template>
  <WorkspaceLayout :title="schedule.data.value?.series.title ?? t('workspace.tab.series')">
    <QueryResult v-slot="{ data }" :query="schedule">
      <div class="stack large">
        <section class="panel stack" :aria-label="t('series.repeats')">
          <div>
            <p class="strong">{{ summaryOf(data.series) }}</p>
            <p class="quiet">{{ t("series.publishesAhead", { weeks: data.series.weeksAhead }) }}</p>
          </div>
          <div v-if="data.needsConfirmation || hasFailures" class="notice bad stack small">
            <p>
              {{ t(data.needsConfirmation ? "series.needsConfirmation" : "series.hasFailures") }}
            </p>
            <p v-if="mayEdit">
              <button
                type="button"
                class="button"
                :aria-disabled="isLoading"
                @click="isLoading || resume()"
              >
                {{ t("series.resume") }}
              </button>
            </p>
            <p v-if="error" role="alert">{{ errorText(error) }}</p>
          </div>
          <p v-if="data.hasLostFirstNight" class="notice">{{ t("series.firstNightLost") }}</p>
          <p v-if="data.series.unlisted && !data.series.isPrivate" class="quiet">
            {{ t("series.unlisted") }}
          </p>
          <LinkField
            v-else
            :label="t('series.link')"
            :hint="t(data.series.isPrivate ? 'series.privateLinkHint' : 'series.linkHint')"
            :url="urlOf(data.series.slug)"
          />
          <OwnToolsNotice
            v-if="data.nights[0] && canForAllEvents('read-sales')"
            :key="data.nights[0].event.eventId"
            :event-id="data.nights[0].event.eventId"
            :text="t('series.ownTools.night', { day: formatDay(data.nights[0].event) })"
          />
          <p v-if="canForAllEvents('read-sales')" class="row small">
            <RouterLink
              v-for="tab in ['promoters', 'codes'] as const"
              :key="tab"
              :to="{ name: 'organizerSelling', query: { for: data.series.seriesId, tab } }"
              class="chip"
              >{{ t(`series.standing.${tab}`) }}</RouterLink
            >
          </p>
          <SeriesActions
            v-if="mayEdit"
            :series="data.series"
            :nights="data.nights"
            :later-dates="data.laterDates"
          />
        </section>
        <section class="stack" :aria-label="t('series.nights')">
          <h2>{{ t("series.nights") }}</h2>
          <template v-if="data.nights.length">
            <p v-if="mayEdit" class="quiet">{{ t("series.nightsHint") }}</p>
            <ul class="stack small">
              <NightRow
                v-for="night in data.nights"
                :key="night.event.eventId"
                :series-id="data.series.seriesId"
                :night="night"
                :may-edit="mayEdit"
                @removed="schedule.refetch()"
              />
            </ul>
          </template>
          <EmptyNotice v-else class="panel" :text="t('series.noNights')" />
          <p v-if="data.laterDates.length" class="quiet">
            {{
              t("series.laterDates", {
                dates: data.laterDates.map((nightOf) => formatDay({ nightOf })).join(" · "),
              })
            }}
          </p>
        </section>
      </div>
    </QueryResult>
  </WorkspaceLayout>
</template>
