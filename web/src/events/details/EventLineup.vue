<script setup lang="ts">
/** An event's line-up with set times, grouped by stage. */
import { computed } from "vue";
import { artistRoute } from "@/events/artists/routes";
import { formatClock } from "@/events/details/clock";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";

type Act = NonNullable<Event["lineup"]>[number];

const { lineup } = defineProps<{ lineup: Act[] }>();

const stages = computed(() =>
  // Acts without a stage come first, so that they do not appear under another stage's heading.
  [...new Set(["", ...lineup.map(({ stage }) => stage ?? "")])]
    .map((name) => ({ name, acts: lineup.filter(({ stage }) => (stage ?? "") === name) }))
    .filter(({ acts }) => acts.length),
);

function setTime({ startTime, endTime }: Act): string {
  const start = startTime ? formatClock(startTime) : "";
  return endTime ? `${start} – ${formatClock(endTime)}` : start;
}
</script>

<template>
  <section class="stack" :aria-label="t('event.lineup')">
    <h2>{{ t("event.lineup") }}</h2>
    <div v-for="{ name, acts } in stages" :key="name">
      <h3 v-if="name">{{ name }}</h3>
      <ul class="acts">
        <li v-for="(act, index) in acts" :key="index" class="row apart">
          <RouterLink
            v-if="act.artistId"
            :to="artistRoute({ artistId: act.artistId })"
            class="name"
            >{{ act.name }}</RouterLink
          >
          <span v-else class="name">{{ act.name }}</span>
          <span class="quiet number">{{ setTime(act) }}</span>
        </li>
      </ul>
    </div>
  </section>
</template>

<style scoped>
h3 {
  margin-block-start: var(--gap-small);
  color: var(--accent);
  font-size: var(--step--1);
  letter-spacing: 0.08em;
  text-transform: uppercase;
}

li {
  padding-block: 0.7rem;
  border-block-end: 1px solid var(--line);
}

.name {
  font: 700 var(--step-1) / 1.2 var(--display);
  overflow-wrap: anywhere;
}
</style>
