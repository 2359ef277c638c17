<script setup lang="ts">
/** An artist's public page, with the follow button and the artist's events. */
import { ref } from "vue";
import { useRoute, useRouter } from "vue-router";
import ArtistEditForm from "@/events/artists/ArtistEditForm.vue";
import ArtistEvents from "@/events/artists/ArtistEvents.vue";
import { artistKey, useArtist, useArtistFollow } from "@/events/artists/queries";
import { artistRoute } from "@/events/artists/routes";
import AppIcon from "@/kit/components/AppIcon.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useReadableUrl } from "@/kit/readableUrl";
import { announce } from "@/kit/toasts";
import ReportButton from "@/moderation/reports/ReportButton.vue";
import { userId } from "@/users/session";

const route = useRoute();
const router = useRouter();
const query = useArtist(String(route.params.id));
const isRedirecting = useReadableUrl(query.data, artistRoute, artistKey);
const { mutate, isLoading } = useArtistFollow();
const isEditing = ref(false);

function toggleFollow(): void {
  const artist = query.data.value;
  if (!userId.value) return void router.push({ name: "signIn", query: { next: route.fullPath } });
  // Two requests at once could arrive in the wrong order.
  if (!artist || isLoading.value) return;
  mutate({ artist, isFollowed: !artist.isFollowed });
  announce(t(artist.isFollowed ? "interactions.unfollowed" : "interactions.following"));
}
</script>

<template>
  <div class="page">
    <QueryResult v-if="!isRedirecting" v-slot="{ data }" :query="query" page>
      <div class="stack large">
        <header class="stack">
          <div>
            <PageTitle :title="data.name" />
            <p class="quiet">
              {{ t("artists.artist") }} ·
              {{ t("artists.followers", { count: data.followerCount }) }}
            </p>
          </div>
          <p v-if="data.description" class="prose">{{ data.description }}</p>
          <div class="row small">
            <button
              type="button"
              :class="['button', 'follow', { main: !data.isFollowed }]"
              @click="toggleFollow"
            >
              <AppIcon :name="data.isFollowed ? 'check' : 'plus'" />{{
                t(data.isFollowed ? "interactions.following" : "interactions.follow")
              }}
            </button>
            <button v-if="data.canEdit" type="button" class="button" @click="isEditing = true">
              <AppIcon name="edit" />{{ t("artists.edit") }}
            </button>
            <ReportButton
              v-else
              target-type="event"
              :target-id="data.artistId"
              :title="t('artists.report')"
            />
          </div>
        </header>
        <ArtistEvents :artist-id="data.artistId" period="upcoming" />
        <ArtistEvents :artist-id="data.artistId" period="past" />
      </div>
      <ModalDialog v-if="data.canEdit" v-model="isEditing" :title="t('artists.edit')">
        <ArtistEditForm :artist="data" @saved="isEditing = false" />
      </ModalDialog>
    </QueryResult>
  </div>
</template>

<style scoped>
header {
  --gap: 1rem;

  padding-block-end: var(--gap-large);
  border-block-end: 1px solid var(--line);
  overflow-wrap: anywhere;
}

.follow {
  min-inline-size: 8.5rem;
}
</style>
