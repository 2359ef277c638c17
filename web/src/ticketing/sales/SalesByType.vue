<script setup lang="ts">
/** A table of ticket counts and revenue per ticket type. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { typeName } from "@/ticketing/offers";
import type { Sales } from "@/ticketing/sales/sales";

const { sales } = defineProps<{ sales: Sales }>();

const COUNTS = [
  "sold",
  "givenAway",
  "held",
  "allotted",
  "listed",
  "available",
  "waiting",
  "admitted",
  "refunded",
] as const;
/** The columns that are shown only if a ticket type has such tickets. */
const OPTIONAL_COUNTS = new Set(["givenAway", "allotted", "listed", "waiting"]);

const counts = computed(() =>
  COUNTS.filter((count) => !OPTIONAL_COUNTS.has(count) || sales.types.some((type) => type[count])),
);
</script>

<template>
  <section class="stack">
    <h2>{{ t("ticketing.byType") }}</h2>
    <div class="scroll" tabindex="0" role="group" :aria-label="t('ticketing.byType')">
      <table class="number">
        <thead>
          <tr>
            <th scope="col">{{ t("ticketing.type") }}</th>
            <th v-for="count in counts" :key="count" scope="col">
              {{ t(`ticketing.count.${count}`) }}
            </th>
            <th scope="col">{{ t("reports.revenue") }}</th>
          </tr>
        </thead>
        <tbody>
          <tr v-for="type in sales.types" :key="type.id">
            <th scope="row">{{ typeName(type.type) }}</th>
            <td v-for="count in counts" :key="count">{{ type[count] ?? 0 }}</td>
            <td>{{ formatMoney(type.revenue.amount, type.revenue.currency) }}</td>
          </tr>
        </tbody>
      </table>
    </div>
    <p v-if="counts.includes('allotted')" class="quiet small">{{ t("ticketing.allottedHint") }}</p>
  </section>
</template>

<style scoped>
tbody th {
  white-space: nowrap;
}

/* A shadow shows that the table can scroll. The background covers it at the end of the table. */
.scroll {
  overflow-x: auto;
  background:
    linear-gradient(var(--ground), var(--ground)) right / 1.5rem 100% no-repeat local,
    linear-gradient(to right, transparent, var(--line)) right / 1.5rem 100% no-repeat;
}
</style>
