<script setup lang="ts">
/** Links to the artists whose name matches a search. It shows nothing if there are none. */
import { toRef } from "vue";
import { useDebounced } from "@/api/debounce";
import ArtistSummary from "@/events/artists/ArtistSummary.vue";
import { useArtistSearch } from "@/events/artists/queries";
import { artistRoute } from "@/events/artists/routes";
import { t } from "@/kit/language";

const { text, limit } = defineProps<{ text: string; limit: number }>();

const name = useDebounced(toRef(() => text));
const { data: artists } = useArtistSearch(() => name.value, limit);
</script>

<template>
  <section v-if="artists?.length" class="stack small" :aria-label="t('artists.title')">
    <h2>{{ t("artists.title") }}</h2>
    <ul class="artists">
      <li v-for="artist in artists" :key="artist.artistId">
        <RouterLink :to="{ ...artistRoute(artist), query: { source: 'search' } }" class="panel">
          <ArtistSummary :artist="artist" />
        </RouterLink>
      </li>
    </ul>
  </section>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

.artists {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(18rem, 100%), 1fr));
  gap: var(--gap-small);
}

a {
  display: block;
  block-size: 100%;
  padding: 0.75rem 1rem;
  color: inherit;
  font-size: var(--step-0);
  text-decoration: none;
}
</style>
