<script setup lang="ts">
/** Corrects an artist's name and description. */
import { reactive } from "vue";
import { correctArtist, type AdminArtist } from "@/admin/artists/queries";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import ArtistFields from "@/events/artists/ArtistFields.vue";
import { t } from "@/kit/language";

const { artist } = defineProps<{ artist: AdminArtist }>();

const texts = reactive({ name: artist.name, description: artist.description ?? "" });

async function send(artistId: string): Promise<string> {
  await correctArtist(artistId, texts);
  return t("artists.saved");
}
</script>

<template>
  <ActionDialog
    v-slot="{ errors }"
    :label="t('artists.edit')"
    :submit-label="t('artists.save')"
    :subject="artist.artistId"
    :send="send"
  >
    <ArtistFields
      v-model:name="texts.name"
      v-model:description="texts.description"
      :errors="errors"
    />
  </ActionDialog>
</template>
