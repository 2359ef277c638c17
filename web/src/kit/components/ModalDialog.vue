<script setup lang="ts">
/** A modal based on the native `dialog` element, which traps and restores focus. */
import { nextTick, useTemplateRef, watch } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import LiveRegion from "@/kit/components/LiveRegion.vue";
import { t } from "@/kit/language";

const { title } = defineProps<{ title: string }>();
const open = defineModel<boolean>({ required: true });
const dialog = useTemplateRef("dialog");

watch(
  open,
  async (isOpen) => {
    await nextTick();
    if (isOpen) dialog.value?.showModal();
    else dialog.value?.close();
  },
  { immediate: true },
);

function closeOnBackdrop(event: MouseEvent): void {
  // If a double click makes the dialog shrink, its second click can land on the backdrop.
  if (event.target === dialog.value && event.detail < 2) open.value = false;
}
</script>

<template>
  <dialog ref="dialog" :aria-label="title" @close="open = false" @click="closeOnBackdrop">
    <div v-if="open" class="stack inside">
      <header class="row apart">
        <h2>{{ title }}</h2>
        <button type="button" class="button plain" :aria-label="t('close')" @click="open = false">
          <AppIcon name="cross" />
        </button>
      </header>
      <slot />
      <LiveRegion />
    </div>
  </dialog>
</template>

<style scoped>
.inside {
  padding: clamp(1rem, 4vw, 1.75rem);
}

header {
  flex-wrap: nowrap;
}

h2 {
  font-size: var(--step-1);
}
</style>
