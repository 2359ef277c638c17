<script setup lang="ts">
/** Selects an image file as the event's flyer. */
import { ref } from "vue";
import { resizeForUpload } from "@/events/editor/poster/resize";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { imageUrl } from "@/kit/pictures";

/** `url` is the current poster's URL, or empty if the event has no poster. */
const { url } = defineProps<{ url: string }>();
const emit = defineEmits<{ choose: [poster: Blob] }>();

const ACCEPTED_TYPES = "image/jpeg,image/png,image/webp,image/gif,image/avif";
const error = ref("");

async function open(event: Event): Promise<void> {
  const input = event.target as HTMLInputElement;
  const file = input.files?.[0];
  // Reset the input so that selecting the same file again fires a change event.
  input.value = "";
  if (!file) return;
  error.value = "";
  try {
    emit("choose", await resizeForUpload(file));
  } catch {
    error.value = t("editor.problem.picture");
  }
}
</script>

<template>
  <div class="poster">
    <img v-if="url" :src="imageUrl(url, 320)" alt="" />
    <div v-else class="empty" aria-hidden="true" />
    <FormField
      v-slot="{ bind }"
      :label="t('editor.poster')"
      :hint="t('editor.posterHint')"
      :error="error"
    >
      <input v-bind="bind" type="file" :accept="ACCEPTED_TYPES" @change="open" />
    </FormField>
  </div>
</template>

<style scoped>
.poster {
  display: grid;
  grid-template-columns: minmax(5rem, 8rem) minmax(0, 1fr);
  gap: var(--gap);
  align-items: center;
}

img {
  inline-size: 100%;
  aspect-ratio: 4 / 5;
  object-fit: contain;
}

.empty {
  aspect-ratio: 4 / 5;
  border: 2px dashed var(--edge);
  border-radius: var(--radius);
}

input {
  max-inline-size: 100%;
  /* The input is reset after each choice, so its "No file chosen" text would be misleading. */
  color: transparent;
}

input::file-selector-button {
  min-block-size: 2.75rem;
  padding-inline: 1.15rem;
  border: 1px solid var(--edge);
  border-radius: 999px;
  background: transparent;
  color: var(--ink);
  font: inherit;
  font-weight: 650;
  cursor: pointer;
}
</style>
