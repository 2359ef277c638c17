<script setup lang="ts">
/** Selects an image file and crops it for use as the event's poster. */
import { ref, shallowRef } from "vue";
import EventPoster from "@/events/EventPoster.vue";
import PosterCropper from "@/events/editor/poster/PosterCropper.vue";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";

/** `url` is the current poster's URL, or empty if the event has no poster. */
const { url } = defineProps<{ url: string }>();
const emit = defineEmits<{ choose: [poster: Blob] }>();

const ACCEPTED_TYPES = "image/jpeg,image/png,image/webp,image/gif,image/avif";
const picture = shallowRef<ImageBitmap>();
const isCropping = ref(false);
const error = ref("");

async function open(event: Event): Promise<void> {
  const input = event.target as HTMLInputElement;
  const file = input.files?.[0];
  // Reset the input so that selecting the same file again fires a change event.
  input.value = "";
  if (!file) return;
  error.value = "";
  try {
    picture.value = await createImageBitmap(file);
    isCropping.value = true;
  } catch {
    error.value = t("editor.problem.picture");
  }
}

function onCropped(poster: Blob): void {
  isCropping.value = false;
  emit("choose", poster);
}
</script>

<template>
  <div class="poster">
    <EventPoster v-if="url" :url="url" sizes="8rem" />
    <div v-else class="empty" aria-hidden="true" />
    <FormField
      v-slot="{ bind }"
      :label="t('editor.poster')"
      :hint="t('editor.posterHint')"
      :error="error"
    >
      <input v-bind="bind" type="file" :accept="ACCEPTED_TYPES" @change="open" />
    </FormField>
    <ModalDialog v-model="isCropping" :title="t('editor.cropTitle')">
      <PosterCropper v-if="picture" :picture="picture" @cut="onCropped" />
    </ModalDialog>
  </div>
</template>

<style scoped>
.poster {
  display: grid;
  grid-template-columns: minmax(5rem, 8rem) minmax(0, 1fr);
  gap: var(--gap);
  align-items: center;
}

.empty {
  aspect-ratio: 4 / 5;
  border: 2px dashed var(--edge);
  border-radius: var(--radius);
}

input {
  max-inline-size: 100%;
  min-block-size: 2.75rem;
}
</style>
