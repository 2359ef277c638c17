<script setup lang="ts">
/** An attended event with a link to its review form. */
import { useEvent } from "@/events/queries";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";

const { eventId } = defineProps<{ eventId: string }>();
const { data: event } = useEvent(() => eventId);
</script>

<template>
  <div class="panel row apart">
    <p v-if="event">
      <strong>{{ event.title }}</strong>
      <span class="quiet small line">{{ formatDay(event) }}</span>
    </p>
    <RouterLink
      :to="{ name: 'event', params: { id: eventId }, hash: '#reviews' }"
      class="button"
      :aria-label="t('interactions.writeReviewFor', { title: event?.title ?? '' })"
    >
      {{ t("interactions.writeReview") }}
    </RouterLink>
  </div>
</template>

<style scoped>
.line {
  display: block;
}
</style>
