/** Lazily loaded map components. The map library is larger than the rest of the app. */
import { defineAsyncComponent } from "vue";
import { mapAvailable } from "@/events/map/source";

export const MapView = defineAsyncComponent(() =>
  import("@/events/map/MapView.vue").catch(hideMaps),
);

export const PointMap = defineAsyncComponent(() =>
  import("@/events/map/PointMap.vue").catch(hideMaps),
);

function hideMaps(error: unknown): never {
  mapAvailable.value = false;
  throw error;
}
