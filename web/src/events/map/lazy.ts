/** Lazily loaded map components. The map library is larger than the rest of the app. */
import { defineAsyncComponent } from "vue";
import MapUnavailable from "@/events/map/MapUnavailable.vue";

export const MapView = defineAsyncComponent({
  loader: () => import("@/events/map/MapView.vue"),
  errorComponent: MapUnavailable,
});

export const PointMap = defineAsyncComponent({
  loader: () => import("@/events/map/PointMap.vue"),
  errorComponent: MapUnavailable,
});
