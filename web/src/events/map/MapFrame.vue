<script setup lang="ts">
/** A themed map with zoom buttons. The slot holds overlays such as markers. */
import type { Map as MapLibreMap } from "maplibre-gl";
import { computed, onMounted, onScopeDispose, ref, shallowRef, useTemplateRef, watch } from "vue";
import { createMap, waitForTiles } from "@/events/map/baseMap";
import { mapAvailable, styleUrls } from "@/events/map/source";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { useMediaQuery } from "@/kit/media";
import { theme } from "@/kit/theme";

const { readOnly = false } = defineProps<{
  /** Disables map gestures, so that they scroll the page instead. */
  readOnly?: boolean;
}>();
const emit = defineEmits<{ draw: [surface: MapLibreMap] }>();
defineSlots<{ default(props: { surface: MapLibreMap }): unknown }>();

const element = useTemplateRef("element");
const surface = shallowRef<MapLibreMap>();
const isDrawn = ref(false);
const prefersDark = useMediaQuery("(prefers-color-scheme: dark)");
const styleUrl = computed(() => {
  const isDark = theme.value === "system" ? prefersDark.value : theme.value === "dark";
  return isDark ? styleUrls.dark : styleUrls.light;
});

onMounted(async () => {
  if (!element.value) return;
  try {
    surface.value = createMap(element.value, styleUrl.value, readOnly);
    surface.value.getCanvas().setAttribute("aria-label", t("map"));
    if (readOnly) surface.value.getCanvas().tabIndex = -1;
    emit("draw", surface.value);
    await waitForTiles(surface.value);
    isDrawn.value = true;
  } catch {
    mapAvailable.value = false;
  }
});
onScopeDispose(() => surface.value?.remove());
watch(styleUrl, (url) => surface.value?.setStyle(url));
</script>

<template>
  <div class="map" :class="{ skeleton: !isDrawn }" :aria-busy="!isDrawn">
    <div ref="element" class="surface" />
    <template v-if="isDrawn">
      <slot v-if="surface" :surface="surface" />
      <p class="zoom">
        <button
          type="button"
          class="button"
          :aria-label="t('map.zoomIn')"
          @click="surface?.zoomIn()"
        >
          <AppIcon name="plus" />
        </button>
        <button
          type="button"
          class="button"
          :aria-label="t('map.zoomOut')"
          @click="surface?.zoomOut()"
        >
          <AppIcon name="minus" />
        </button>
      </p>
    </template>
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

.surface :deep(.maplibregl-ctrl-attrib-button),
.surface :deep(.maplibregl-attrib-empty) {
  display: none;
}

.surface :deep(.maplibregl-ctrl-attrib) {
  max-inline-size: calc(100% - 4rem);
  position: absolute;
  inset-block-end: 0;
  inset-inline-start: 0;
  padding: 0.1rem 0.5rem;
  background: var(--ground);
  font-size: 0.75rem;
}
</style>
