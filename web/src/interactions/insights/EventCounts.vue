<script setup lang="ts">
/** An organization's own events, with what was done about each until now. */
import { computed } from "vue";
import { itemsOf } from "@/api/pages";
import { useEventCounts } from "@/interactions/insights/insights";
import StarRating from "@/interactions/StarRating.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";

const list = useEventCounts();
const events = computed(() => itemsOf(list.data.value, ({ eventId }) => eventId));
</script>

<template>
  <section class="stack" :aria-label="t('interactions.insightsEvents')">
    <h2>{{ t("interactions.insightsEvents") }}</h2>
    <LoadedData :query="list">
      <ul v-if="events.length" class="stack small">
        <li v-for="one in events" :key="one.eventId" class="panel row apart number">
          <RouterLink :to="{ name: 'event', params: { id: one.eventId } }" class="strong">
            {{ one.name || t("event.untitled") }}
          </RouterLink>
          <span class="row counts">
            <span>{{ t("interactions.guestsCount", { count: one.participants }) }}</span>
            <span>{{ t("interactions.guestsLikes", { count: one.likes }) }}</span>
            <span>{{ t("interactions.reviewCount", { count: one.totalReviews }) }}</span>
            <StarRating v-if="one.totalReviews" :rating="one.averageRating" />
          </span>
        </li>
      </ul>
      <EmptyNotice v-else :text="t('interactions.insightsNoEvents')">
        <RouterLink :to="{ name: 'newEvent' }" class="button main">{{
          t("nav.publish")
        }}</RouterLink>
      </EmptyNotice>
    </LoadedData>
    <MoreButton :list="list" />
  </section>
</template>

<style scoped>
.counts {
  font-size: var(--step--1);
}
</style>
