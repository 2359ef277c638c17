<script setup lang="ts">
/** What an event's promoters have earned. It is absent if none has a commission. */
import { t } from "@/kit/language";
import { formatStatementAmount } from "@/workspace/payouts/amounts";
import { useCommissions } from "@/workspace/payouts/queries";

const { eventId } = defineProps<{ eventId: string }>();

const { data, error } = useCommissions(eventId);
</script>

<template>
  <section v-if="data?.items.length" class="stack">
    <h2>{{ t("commission.statement") }}</h2>
    <div class="panel">
      <table class="number" :aria-label="t('commission.statement')">
        <tbody>
          <tr v-for="{ ref, amount } in data.items" :key="ref">
            <th scope="row" translate="no">{{ ref }}</th>
            <td>{{ formatStatementAmount(amount, data.currency) }}</td>
          </tr>
          <tr class="total">
            <th scope="row">{{ t("commission.total") }}</th>
            <td>{{ formatStatementAmount(data.total, data.currency) }}</td>
          </tr>
        </tbody>
      </table>
    </div>
    <p class="quiet small">{{ t("commission.statementHint") }}</p>
  </section>
  <p v-else-if="error" class="notice bad">{{ t("commission.unavailable") }}</p>
</template>

<style scoped>
th,
td {
  padding-inline: 0;
  border: 0;
}

th {
  font-weight: 400;
  overflow-wrap: anywhere;
}

td {
  text-align: end;
  white-space: nowrap;
}

.total > * {
  border-block-start: 1px solid var(--edge);
  font-weight: 650;
}
</style>
