<script setup lang="ts">
/** Selects an event's tags, grouped by category. */
import { useTags } from "@/events/queries";
import { tagName } from "@/events/tags";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, type Key } from "@/kit/language";

const selectedTags = defineModel<string[]>({ required: true });
const tags = useTags();

/** "Private Event" does not hide an event, so it is shown only where it can be removed. */
function isOffered(tag: string): boolean {
  return tag !== "Private Event" || selectedTags.value.includes(tag);
}

function toggle(tag: string): void {
  selectedTags.value = selectedTags.value.includes(tag)
    ? selectedTags.value.filter((selected) => selected !== tag)
    : [...selectedTags.value, tag];
}
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("filter.tags") }}</legend>
    <QueryResult v-slot="{ data }" :query="tags">
      <div
        v-for="{ category, tags: names } in data"
        :key="category"
        class="stack small"
        role="group"
        :aria-label="t(`editor.tags.${category}` as Key)"
      >
        <p class="quiet small" aria-hidden="true">{{ t(`editor.tags.${category}` as Key) }}</p>
        <p class="row small">
          <button
            v-for="tag in names.filter(isOffered)"
            :key="tag"
            type="button"
            class="chip"
            :aria-pressed="selectedTags.includes(tag)"
            @click="toggle(tag)"
          >
            {{ tagName(tag) }}
          </button>
        </p>
      </div>
    </QueryResult>
  </fieldset>
</template>
