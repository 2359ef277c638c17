<script setup lang="ts">
/** Chooses one of the artists with a name, or creates a new one. */
import { reactive, toRef, useTemplateRef } from "vue";
import { useDebounced } from "@/api/debounce";
import ArtistFields from "@/events/artists/ArtistFields.vue";
import ArtistSummary from "@/events/artists/ArtistSummary.vue";
import { createArtist, useArtistSearch, type Artist } from "@/events/artists/queries";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useFormSubmit } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";

const MAX_MATCHES = 20;

const { name } = defineProps<{ name: string }>();
const emit = defineEmits<{ pick: [artist: Artist] }>();

const texts = reactive({ name, description: "" });
const searchText = useDebounced(toRef(texts, "name"));
const matches = useArtistSearch(() => searchText.value, MAX_MATCHES);
const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => emit("pick", await createArtist(texts)),
);

/** The name is a search field, in which Enter must not create a duplicate. */
function ignoreInSearch(event: KeyboardEvent): void {
  if ((event.target as HTMLInputElement).name === "name") event.preventDefault();
}
</script>

<template>
  <form
    ref="form"
    class="stack"
    novalidate
    @submit.prevent="submit"
    @keydown.enter="ignoreInSearch"
  >
    <p class="quiet">{{ t("artists.linkHint") }}</p>
    <ArtistFields
      v-model:name="texts.name"
      v-model:description="texts.description"
      :errors="errors"
    >
      <QueryResult :query="matches">
        <template #waiting
          ><p class="quiet">{{ t("artists.searching") }}</p></template
        >
        <template #default="{ data }">
          <ul v-if="data.length" class="stack small" :aria-label="t('artists.title')">
            <li v-for="artist in data" :key="artist.artistId" class="match">
              <ArtistSummary :id="artist.artistId" :artist="artist" />
              <button
                type="button"
                class="button"
                :aria-describedby="artist.artistId"
                @click="emit('pick', artist)"
              >
                {{ t("artists.choose") }}
              </button>
            </li>
          </ul>
          <p v-else class="quiet" role="status">{{ t("artists.noMatches") }}</p>
        </template>
      </QueryResult>
      <h3>{{ t("artists.new") }}</h3>
    </ArtistFields>
    <SubmitButton
      :label="t('artists.create')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
</template>

<style scoped>
form {
  --gap: 1rem;
}

.match {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  gap: 0.75rem;
  align-items: center;
  padding-block-end: 0.5rem;
  border-block-end: 1px solid var(--line);
}
</style>
