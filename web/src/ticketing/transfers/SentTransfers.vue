<script setup lang="ts">
/** The transfers that the user sent, with their states. Hidden if there are none. */
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { typeName } from "@/ticketing/offers";
import { useSentTransfers } from "@/ticketing/transfers/queries";

const transfers = useSentTransfers();
</script>

<template>
  <details v-if="transfers.length" class="panel">
    <summary class="strong">{{ t("transfers.sent") }}</summary>
    <ul class="stack">
      <li v-for="transfer in transfers" :key="transfer.id" class="row apart">
        <div>
          <p class="strong">{{ transfer.eventTitle ?? t("ticketing.deletedEvent") }}</p>
          <p class="quiet small">
            {{ typeName(transfer.type) }} · {{ formatDateTime(transfer.createdAt) }}
          </p>
        </div>
        <span class="chip">{{ t(`transfers.status.${transfer.status}`) }}</span>
      </li>
    </ul>
  </details>
</template>

<style scoped>
ul {
  margin-block-start: var(--gap);
  overflow-wrap: anywhere;
}
</style>
