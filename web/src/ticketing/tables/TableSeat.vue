<script setup lang="ts">
/** The table of a ticket or an order, and until when it waits for the party. */
import { t } from "@/kit/language";
import type { EventTimes } from "@/kit/time";
import { seatLabel } from "@/ticketing/tables/seat";
import { formatCutOff, type Seat } from "@/ticketing/tables/zones";

const { seat, event } = defineProps<{ seat: Seat; event: EventTimes | undefined }>();
</script>

<template>
  <p v-if="seat.state === 'no-show'" class="small">{{ t("tables.released") }}</p>
  <p v-else class="small">
    {{ seatLabel(seat) }}
    <template v-if="event && seat.holdMinutes != null">
      · {{ t("tables.arriveBy", { time: formatCutOff(event, seat.holdMinutes) }) }}
    </template>
  </p>
</template>
