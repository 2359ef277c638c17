<script setup lang="ts">
/** The organization's rating, and its reviews with a form to reply to each. */
import RatingBars from "@/interactions/reviews/RatingBars.vue";
import ReviewList from "@/interactions/reviews/ReviewList.vue";
import { useReviews } from "@/interactions/reviews/reviews";
import { t } from "@/kit/language";
import { canForAllEvents, organizerId } from "@/teams/acting";
import EventCounts from "@/workspace/reviews/EventCounts.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const reviewed = { organizationId: organizerId.value };
const { statistics } = useReviews(() => reviewed);
</script>

<template>
  <WorkspaceLayout :title="t('interactions.reviewTitle')">
    <div v-if="statistics?.totalReviews" class="panel"><RatingBars :statistics="statistics" /></div>
    <div class="columns stack large">
      <section class="stack">
        <h2>{{ t("workspace.latestReviews") }}</h2>
        <ReviewList :reviewed="reviewed" />
      </section>
      <EventCounts v-if="canForAllEvents('read-sales')" />
    </div>
  </WorkspaceLayout>
</template>

<style scoped>
@media (width >= 76rem) {
  .columns {
    grid-template-columns: minmax(0, 1fr) 22rem;
  }
}
</style>
