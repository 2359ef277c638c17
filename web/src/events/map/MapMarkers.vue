<script setup lang="ts">
/** Map markers rendered as buttons. Overlapping markers are clustered and labelled by city. */
import type { Map as MapLibreMap } from "maplibre-gl";
import { computed, ref, shallowRef, watch } from "vue";
import { citiesOf, clusterSpots, type Cluster, type Spot } from "@/events/map/spots";
import { t } from "@/kit/language";

const {
  surface,
  spots,
  picked = "",
  readOnly = false,
} = defineProps<{
  surface: MapLibreMap;
  spots: Spot[];
  /** The ID of the spot to highlight. */
  picked?: string;
  /** Renders the markers as plain labels instead of buttons. */
  readOnly?: boolean;
}>();
defineEmits<{ choose: [spots: Spot[]] }>();

const clusters = shallowRef<Cluster[]>([]);
const moves = ref(0);
const markers = computed(() =>
  clusters.value.map(({ spots: members, lon, lat }) => {
    // The map is not reactive. Reading `moves` recomputes the positions whenever the map moves.
    const pixel = moves.value >= 0 && surface.project([lon, lat]);
    const name = members.length > 1 ? citiesOf(members) : members[0]?.name;
    return { spots: members, name, lon, lat, at: pixel ? `${pixel.x}px ${pixel.y}px` : "" };
  }),
);

function updateClusters(): void {
  clusters.value = clusterSpots(spots, (spot) => surface.project([spot.lon, spot.lat]));
}

/** Centres the map on an off-screen marker when the marker receives keyboard focus. */
function reveal({ target }: FocusEvent, { lon, lat }: Cluster): void {
  const marker = target as HTMLElement;
  const { left, right, top, bottom } = marker.getBoundingClientRect();
  const map = surface.getContainer().getBoundingClientRect();
  const isVisible =
    left >= map.left && right <= map.right && top >= map.top && bottom <= map.bottom;
  if (!isVisible && marker.matches(":focus-visible")) surface.jumpTo({ center: [lon, lat] });
}

surface.on("move", () => void (moves.value += 1));
surface.on("moveend", updateClusters);
watch(() => spots, updateClusters, { immediate: true });
</script>

<template>
  <!-- Marker positions must not be mirrored in right-to-left languages. -->
  <ul dir="ltr" :aria-label="t('map.venues')">
    <li v-for="marker in markers" :key="marker.spots[0]?.id" :style="{ translate: marker.at }">
      <component
        :is="readOnly ? 'span' : 'button'"
        :type="readOnly ? undefined : 'button'"
        class="marker"
        :title="marker.name"
        :class="{ picked: marker.spots.some(({ id }) => id === picked) }"
        @focus="reveal($event, marker)"
        @click="readOnly || $emit('choose', marker.spots)"
      >
        <span class="excerpt">{{ marker.name }}</span>
        <span v-if="marker.spots.length > 1" class="number">{{ marker.spots.length }}</span>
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
