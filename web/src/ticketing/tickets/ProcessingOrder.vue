<script setup lang="ts">
/** A notice that an order's tickets are held until its delayed payment arrives. */
import { t } from "@/kit/language";
import { useBookedEvent } from "@/ticketing/tickets/bookedEvent";
import type { Order } from "@/ticketing/types";

const { order } = defineProps<{ order: Order }>();

const { event } = useBookedEvent(() => order.eventId);
</script>

<template>
  <div class="notice stack small">
    <p class="strong">{{ event?.title }}</p>
    <p>
      {{
        t(
          event?.status === "CANCELLED"
            ? "confirmation.eventCancelled.text"
            : "confirmation.processing.text",
        )
      }}
    </p>
  </div>
</template>
