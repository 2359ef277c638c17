<script setup lang="ts">
/** The host and the note of a guest list entry. Only a lead device knows them. */
import { t } from "@/kit/language";
import type { Ticket } from "@/ticketing/scanner/protocol";

defineProps<{ ticket: Ticket | undefined }>();
</script>

<template>
  <p v-if="ticket?.host || ticket?.note" class="remarks strong">
    {{
      [ticket.host && t("hosts.invitedBy", { name: ticket.host }), ticket.note]
        .filter(Boolean)
        .join(" · ")
    }}
  </p>
</template>

<style scoped>
.remarks {
  overflow-wrap: anywhere;
}
</style>
