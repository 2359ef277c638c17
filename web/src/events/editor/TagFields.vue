<script setup lang="ts">
/** What kind of night it is: tags by category. */
import { useTags } from "@/events/queries";
import { tagName } from "@/events/tags";
import LoadedData from "@/kit/components/LoadedData.vue";
import { t, type Key } from "@/kit/language";

const chosen = defineModel<string[]>({ required: true });
const tags = useTags();

/** "Private Event" does not hide an event, so it is shown only where it can be removed. */
function isOffered(tag: string): boolean {
  return tag !== "Private Event" || chosen.value.includes(tag);
}

function toggle(tag: string): void {
  chosen.value = chosen.value.includes(tag)
    ? chosen.value.filter((one) => one !== tag)
    : [...chosen.value, tag];
}
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("filter.tags") }}</legend>
    <LoadedData v-slot="{ data }" :query="tags">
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
            :aria-pressed="chosen.includes(tag)"
            @click="toggle(tag)"
          >
            {{ tagName(tag) }}
          </button>
        </p>
      </div>
    </LoadedData>
  </fieldset>
</template>
