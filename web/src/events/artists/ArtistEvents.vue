<script setup lang="ts">
/** An artist's upcoming or past events. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import { uniqueItems } from "@/api/pagination";
import { useArtistEvents } from "@/events/artists/queries";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventGrid from "@/events/EventGrid.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { saleSourceOf } from "@/kit/saleSource";

const { artistId, period } = defineProps<{ artistId: string; period: "upcoming" | "past" }>();

const { source } = saleSourceOf(useRoute().query);
const list = useArtistEvents(artistId, period);
const events = computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId));
const isHidden = computed(
  () => period === "past" && list.status.value === "success" && !events.value.length,
);
</script>

<template>
  <section v-if="!isHidden" class="stack" :aria-label="t(`users.${period}`)">
    <h2>{{ t(`users.${period}`) }}</h2>
    <QueryResult :query="list">
      <template #waiting><CardSkeletons :count="4" /></template>
      <template #default>
        <EventGrid v-if="events.length" :events="events" :source="source" />
        <EmptyNotice v-else :text="t('artists.noEvents')" />
      </template>
    </QueryResult>
    <LoadMoreButton :list="list" />
  </section>
</template>
