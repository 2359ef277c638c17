<script setup lang="ts">
/** An artist's name, with the facts that distinguish it from namesakes. */
import type { Artist } from "@/events/artists/queries";
import { t } from "@/kit/language";

defineProps<{ artist: Artist }>();
</script>

<template>
  <span class="summary">
    <strong>{{ artist.name }}</strong>
    <span v-if="artist.description" class="small">{{ artist.description }}</span>
    <span class="quiet small">
      {{ t("artists.followers", { count: artist.followerCount }) }}
      <template v-if="artist.latestEvent">
        · {{ [artist.latestEvent.title, artist.latestEvent.city].filter(Boolean).join(", ") }}
      </template>
    </span>
  </span>
</template>

<style scoped>
.summary {
  display: grid;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}
</style>
