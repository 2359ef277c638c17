<script setup lang="ts">
/** A notice that an order's tickets are held until its delayed payment arrives. */
import { useEvent } from "@/events/queries";
import { t } from "@/kit/language";
import type { Order } from "@/ticketing/types";

const { order } = defineProps<{ order: Order }>();

const event = useEvent(() => order.eventId);
</script>

<template>
  <div class="notice stack small">
    <p class="strong">{{ event.data.value?.title }}</p>
    <p>
      {{
        t(
          event.data.value?.status === "CANCELLED"
            ? "confirmation.eventCancelled.text"
            : "confirmation.processing.text",
        )
      }}
    </p>
  </div>
</template>
