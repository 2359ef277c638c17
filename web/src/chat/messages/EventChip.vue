<script setup lang="ts">
/** A link to the event that a chat message refers to. */
import { useEvent } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";

const { id } = defineProps<{ id: string }>();
const { data: event } = useEvent(() => id);
</script>

<template>
  <RouterLink v-if="event" :to="{ name: 'event', params: { id } }" class="chip">
    <AppIcon name="calendar" /><span class="excerpt">{{ event.title || t("event.untitled") }}</span>
  </RouterLink>
</template>

<style scoped>
.chip {
  max-inline-size: 100%;
}

svg {
  inline-size: 1rem;
  block-size: 1rem;
}
</style>
