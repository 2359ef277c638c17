<script setup lang="ts">
/** A preview of the event's card, with a link to the event page. */
import { computed } from "vue";
import type { Form } from "@/events/editor/form";
import { toUtcRange, nightOf, validateSchedule } from "@/events/editor/schedule/schedule";
import { toLocation } from "@/events/editor/venue/place";
import EventCard from "@/events/EventCard.vue";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";

const { id, form, poster, isDraft } = defineProps<{
  id: string;
  form: Form;
  poster: string;
  isDraft: boolean;
}>();

const DEFAULT_POSTER = "/api/media/events/default.jpg";

const event = computed<Event>(() => ({
  // A placeholder ID is enough, because the preview card is inert.
  eventId: id || "new",
  status: "DRAFT",
  instant: "",
  creatorId: "",
  collaboratorIds: [],
  isFree: false,
  title: form.title,
  tags: form.tags,
  poster: poster || DEFAULT_POSTER,
  timeZone: form.when.timeZone,
  location: toLocation(form.place),
  ...(validateSchedule(form.when) ? {} : { ...toUtcRange(form.when), nightOf: nightOf(form.when) }),
}));
</script>

<template>
  <section class="stack" :aria-label="t('editor.preview')">
    <div inert><EventCard :event="event" /></div>
    <p v-if="id">
      <RouterLink :to="{ name: 'event', params: { id } }">
        {{ t(isDraft ? "editor.previewPage" : "editor.publicPage") }}
      </RouterLink>
    </p>
  </section>
</template>

<style scoped>
div {
  max-inline-size: 12rem;
}

/* Always render the preview card, so that it takes its real height instead of the estimate. */
div :deep(article) {
  content-visibility: visible;
}
</style>
