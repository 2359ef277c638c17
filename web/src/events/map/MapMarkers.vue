<script setup lang="ts">
/** The markers of a map: a button each; places that cannot stand apart are one, with their city. */
import type { Map as Surface } from "maplibre-gl";
import { computed, ref, shallowRef, watch } from "vue";
import { citiesOf, clustered, type Cluster, type Spot } from "@/events/map/spots";
import { t } from "@/kit/language";

const {
  surface,
  spots,
  picked = "",
  still = false,
} = defineProps<{
  surface: Surface;
  spots: Spot[];
  /** Which of them is meant elsewhere on the page. */
  picked?: string;
  /** They only say where something is. */
  still?: boolean;
}>();
defineEmits<{ choose: [spots: Spot[]] }>();

const clusters = shallowRef<Cluster[]>([]);
const moves = ref(0);
const markers = computed(() =>
  clusters.value.map(({ spots: found, lon, lat }) => {
    // The map does not tell by itself that it moved.
    const at = moves.value >= 0 && surface.project([lon, lat]);
    const name = found.length > 1 ? citiesOf(found) : found[0]?.name;
    return { spots: found, name, lon, lat, at: at ? `${at.x}px ${at.y}px` : "" };
  }),
);

function join(): void {
  clusters.value = clustered(spots, (spot) => surface.project([spot.lon, spot.lat]));
}

/** Brings a marker that is beyond the edge into the middle, for who comes to it by keyboard. */
function reveal({ target }: FocusEvent, { lon, lat }: Cluster): void {
  const marker = target as HTMLElement;
  const { left, right, top, bottom } = marker.getBoundingClientRect();
  const map = surface.getContainer().getBoundingClientRect();
  const isSeen = left >= map.left && right <= map.right && top >= map.top && bottom <= map.bottom;
  if (!isSeen && marker.matches(":focus-visible")) surface.jumpTo({ center: [lon, lat] });
}

surface.on("move", () => void (moves.value += 1));
surface.on("moveend", join);
watch(() => spots, join, { immediate: true });
</script>

<template>
  <!-- West is left in every language. -->
  <ul dir="ltr" :aria-label="t('map.places')">
    <li v-for="one in markers" :key="one.spots[0]?.id" :style="{ translate: one.at }">
      <component
        :is="still ? 'span' : 'button'"
        :type="still ? undefined : 'button'"
        class="marker"
        :title="one.name"
        :class="{ picked: one.spots.some(({ id }) => id === picked) }"
        @focus="reveal($event, one)"
        @click="still || $emit('choose', one.spots)"
      >
        <span class="excerpt">{{ one.name }}</span>
        <span v-if="one.spots.length > 1" class="number">{{ one.spots.length }}</span>
      </component>
    </li>
  </ul>
</template>

<style scoped>
li {
  position: absolute;
  inset: 0 auto auto 0;
  inline-size: 0;
  list-style: none;
}

.marker {
  position: absolute;
  translate: -50% -50%;
  display: flex;
  gap: 0.4rem;
  align-items: center;
  max-inline-size: 7rem;
  min-block-size: 2rem;
  padding: 0.2rem 0.7rem;
  border: 2px solid var(--lamp);
  border-radius: 999px;
  background: var(--ground);
  color: var(--ink);
  font: 700 var(--step--1) / 1.2 var(--display);
}

button.marker {
  cursor: pointer;
}

.marker:is(.picked, :hover) {
  z-index: 1;
  background: var(--lamp);
  color: var(--on-lamp);
}
</style>
