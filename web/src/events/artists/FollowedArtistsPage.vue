<script setup lang="ts">
/** The artists that the user follows. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import ArtistSummary from "@/events/artists/ArtistSummary.vue";
import { useArtistFollow, useFollowedArtists, type Artist } from "@/events/artists/queries";
import { artistRoute } from "@/events/artists/routes";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";

const list = useFollowedArtists();
const artists = computed(() => uniqueItems(list.data.value, ({ artistId }) => artistId));
const { mutate } = useArtistFollow();

function unfollow(artist: Artist): void {
  mutate({ artist, isFollowed: false });
  announce(t("interactions.unfollowed"));
  // The button leaves the page together with its artist.
  document.querySelector("h1")?.focus({ preventScroll: true });
}
</script>

<template>
  <div class="page stack followed">
    <PageTitle :title="t('artists.followed')" />
    <p class="quiet">{{ t("artists.followedHint") }}</p>
    <QueryResult :query="list">
      <ul v-if="artists.length" class="stack small">
        <li v-for="artist in artists" :key="artist.artistId" class="panel">
          <RouterLink :id="artist.artistId" :to="artistRoute(artist)">
            <ArtistSummary :artist="artist" />
          </RouterLink>
          <button
            type="button"
            class="button"
            :aria-describedby="artist.artistId"
            @click="unfollow(artist)"
          >
            {{ t("artists.unfollow") }}
          </button>
        </li>
      </ul>
      <EmptyNotice v-else :text="t('artists.followedNone')">
        <RouterLink :to="{ name: 'explore' }" class="button main">{{
          t("nav.explore")
        }}</RouterLink>
      </EmptyNotice>
    </QueryResult>
    <LoadMoreButton :list="list" />
  </div>
</template>

<style scoped>
.followed {
  max-inline-size: 48rem;
}

li {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  gap: 0.75rem;
  align-items: center;
  padding: 1rem;
  font-size: var(--step-0);
}

li a {
  color: inherit;
  text-decoration: none;
}
</style>
