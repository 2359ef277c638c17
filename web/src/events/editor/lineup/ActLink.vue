<script setup lang="ts">
/** Links an act to an artist's page, or removes the link. */
import { ref } from "vue";
import ArtistPicker from "@/events/artists/ArtistPicker.vue";
import type { Artist } from "@/events/artists/queries";
import { artistRoute } from "@/events/artists/routes";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";

const name = defineModel<string>("name", { required: true });
const artistId = defineModel<string>("artistId", { default: "" });

const isOpen = ref(false);
const wasOpened = ref(false);

function toggle(): void {
  if (artistId.value) artistId.value = "";
  else isOpen.value = wasOpened.value = true;
}

function link(artist: Artist): void {
  name.value = artist.name;
  artistId.value = artist.artistId;
  isOpen.value = false;
  announce(t("artists.linked"));
}
</script>

<template>
  <div class="row small">
    <RouterLink v-if="artistId" :to="artistRoute({ artistId })" target="_blank">{{
      t("artists.linked")
    }}</RouterLink>
    <!-- One button has both functions, so that it keeps the focus. -->
    <button type="button" class="chip" @click="toggle">
      {{ t(artistId ? "artists.unlink" : "artists.link") }}
    </button>
    <!-- The picker is a form, which cannot be nested in the editor's form. -->
    <Teleport v-if="wasOpened" to="body">
      <ModalDialog v-model="isOpen" :title="t('artists.link')">
        <ArtistPicker :name="name" @pick="link" />
      </ModalDialog>
    </Teleport>
  </div>
</template>
