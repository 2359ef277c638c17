<script setup lang="ts">
/** The tickets of barred people. */
import { t } from "@/kit/language";
import { typeName } from "@/ticketing/offers";
import type { BarredTicket } from "@/ticketing/scanner/protocol";

defineProps<{ tickets: BarredTicket[] }>();

function describe({ attendeeName, type, isCheckedIn }: BarredTicket): string {
  const name = attendeeName && t("barred.ticketOf", { name: attendeeName });
  return [name, typeName(type), isCheckedIn && t("attendees.checkedIn")]
    .filter(Boolean)
    .join(" · ");
}
</script>

<template>
  <ul>
    <li v-for="ticket in tickets" :key="ticket.ticketId">
      <p class="strong">
        <bdi>{{ ticket.name || t("barred.warning") }}</bdi>
      </p>
      <p v-if="ticket.reason" class="small">{{ ticket.reason }}</p>
      <p class="quiet small">{{ describe(ticket) }}</p>
    </li>
  </ul>
</template>

<style scoped>
li {
  display: block;
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
  overflow-wrap: anywhere;
}
</style>
