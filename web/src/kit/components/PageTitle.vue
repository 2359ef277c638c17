<script setup lang="ts">
/** A page's main heading. Sets the document title and receives focus after navigation. */
import { onMounted, useTemplateRef, watchEffect } from "vue";
import { branding } from "@/kit/branding";
import { pagePosition } from "@/kit/pagePosition";
import { removePrerendered } from "@/kit/prerendered";

const { title, unseen = false } = defineProps<{ title: string; unseen?: boolean }>();
const heading = useTemplateRef("heading");

watchEffect(() => {
  document.title = title ? `${title} · ${branding.name}` : branding.name;
});
onMounted(() => {
  removePrerendered();
  pagePosition.focus(heading.value);
});
</script>

<template>
  <h1 ref="heading" tabindex="-1" :class="{ unseen }">{{ title }}</h1>
</template>
