<script setup lang="ts">
/** Edits the texts of an artist's page. */
import { useQueryCache } from "@pinia/colada";
import { reactive, useTemplateRef } from "vue";
import ArtistFields from "@/events/artists/ArtistFields.vue";
import { updateArtist, type Artist } from "@/events/artists/queries";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useFormSubmit } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";

const { artist } = defineProps<{ artist: Artist }>();
const emit = defineEmits<{ saved: [] }>();

const cache = useQueryCache();
const texts = reactive({ name: artist.name, description: artist.description ?? "" });
const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    await updateArtist(artist.artistId, texts);
    emit("saved");
    showToast(t("artists.saved"));
    await cache.invalidateQueries({ key: ["artists"] }).catch(() => undefined);
  },
);
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <p class="quiet">{{ t("artists.editHint") }}</p>
    <ArtistFields
      v-model:name="texts.name"
      v-model:description="texts.description"
      :errors="errors"
    />
    <SubmitButton :label="t('artists.save')" :problem="errors['']" :is-submitting="isSubmitting" />
  </form>
</template>
