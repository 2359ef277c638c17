<script setup lang="ts">
/** The lines of a statement, with a running total after each group. */
import { t } from "@/kit/language";
import { formatStatementAmount } from "@/workspace/payouts/amounts";
import type { Settlement } from "@/workspace/payouts/queries";
import { statementLines } from "@/workspace/payouts/statement";

const { settlement } = defineProps<{ settlement: Settlement }>();

const format = (amount: number) => formatStatementAmount(amount, settlement.currency);
</script>

<template>
  <table class="number" :aria-label="t('statement.title')">
    <tbody>
      <tr
        v-for="{ name, amount, isTotal } in statementLines(settlement)"
        :key="name"
        :class="{ total: isTotal }"
      >
        <th scope="row">
          {{ t(`statement.line.${name}`) }}
          <p v-if="name === 'revenue'" class="quiet small">
            {{
              t("statement.netAndVat", { net: format(settlement.net), vat: format(settlement.vat) })
            }}
          </p>
        </th>
        <td>{{ format(amount) }}</td>
      </tr>
    </tbody>
  </table>
</template>

<style scoped>
th,
td {
  padding-inline: 0;
  border: 0;
  vertical-align: baseline;
}

th,
p {
  font-weight: 400;
}

td {
  padding-inline-start: var(--gap);
  text-align: end;
  white-space: nowrap;
}

.total > * {
  border-block-start: 1px solid var(--edge);
  font-weight: 650;
}

.total:not(:last-child) > * {
  padding-block-end: 1.25rem;
}
</style>
