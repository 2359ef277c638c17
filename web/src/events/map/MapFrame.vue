<script setup lang="ts">
/** A themed map with zoom buttons. The slot holds overlays such as markers. */
import type { Map as MapLibreMap } from "maplibre-gl";
import { onMounted, onScopeDispose, ref, shallowRef, useTemplateRef, watch } from "vue";
import { createMap, applyTheme } from "@/events/map/baseMap";
import { attribution } from "@/events/map/source";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { useMediaQuery } from "@/kit/media";
import { theme } from "@/kit/theme";

const { readOnly = false, fallback } = defineProps<{
  /** Disables map gestures, so that they scroll the page instead. */
  readOnly?: boolean;
  /** The message to show if the browser cannot render the map. */
  fallback: string;
}>();
const emit = defineEmits<{ draw: [surface: MapLibreMap] }>();
defineSlots<{ default(props: { surface: MapLibreMap }): unknown }>();

const element = useTemplateRef("element");
const surface = shallowRef<MapLibreMap>();
const isDrawn = ref(false);
const isUnsupported = ref(false);
const isDark = useMediaQuery("(prefers-color-scheme: dark)");

onMounted(() => {
  if (!element.value) return;
  try {
    surface.value = createMap(element.value, readOnly, () => (isDrawn.value = true));
  } catch {
    isUnsupported.value = true;
    return;
  }
  surface.value.getCanvas().setAttribute("aria-label", t("map"));
  if (readOnly) surface.value.getCanvas().tabIndex = -1;
  emit("draw", surface.value);
});
onScopeDispose(() => surface.value?.remove());
watch([theme, isDark], () => surface.value && applyTheme(surface.value), { flush: "post" });
</script>

<template>
  <div class="map" :aria-busy="!isDrawn && !isUnsupported">
    <div ref="element" class="surface" />
    <p v-if="isUnsupported" class="notice">{{ fallback }}</p>
    <template v-else>
      <slot v-if="surface" :surface="surface" />
      <p class="zoom">
        <button
          type="button"
          class="button"
          :aria-label="t('map.closer')"
          @click="surface?.zoomIn()"
        >
          <AppIcon name="plus" />
        </button>
        <button
          type="button"
          class="button"
          :aria-label="t('map.farther')"
          @click="surface?.zoomOut()"
        >
          <AppIcon name="minus" />
        </button>
      </p>
    </template>
    <p v-if="attribution" class="source">{{ attribution }}</p>
  </div>
</template>

<style scoped>
.map {
  position: relative;
  overflow: hidden;
  min-block-size: 14rem;
  border: 1px solid var(--line);
  border-radius: var(--radius-large);
  background: var(--sunken);
}

.surface {
  position: absolute;
  inset: 0;
}

.surface :deep(canvas) {
  position: absolute;
  inset: 0;
  touch-action: none;
}

.surface :deep(canvas:focus-visible) {
  outline-offset: -4px;
}

.zoom {
  position: absolute;
  inset-block-end: 0.75rem;
  inset-inline-end: 0.75rem;
  display: grid;
  gap: 0.5rem;
}

.zoom .button {
  padding: 0.5rem;
  inline-size: 2.75rem;
}

.zoom .button:not(:hover) {
  background: var(--raised);
}

.source {
  position: absolute;
  inset-block-end: 0;
  inset-inline-start: 0;
  padding: 0.1rem 0.5rem;
  background: var(--ground);
  font-size: 0.75rem;
}
</style>
