<script setup lang="ts">
/** One table of the night report. Hidden without rows. */
import { t } from "@/kit/language";
import type { Table } from "@/workspace/night-report/tables";

const { table } = defineProps<{ table: Table }>();
</script>

<template>
  <section v-if="table.rows.length" class="stack small">
    <h2>{{ t(table.title) }}</h2>
    <div class="scroll" tabindex="0" role="group" :aria-label="t(table.title)">
      <table class="number">
        <thead>
          <tr class="quiet small">
            <th v-for="column in table.columns" :key="column" scope="col">{{ t(column) }}</th>
          </tr>
        </thead>
        <tbody>
          <tr v-for="(row, position) in table.rows" :key="position">
            <th scope="row">
              {{ row.name }}
              <span v-if="row.detail" class="detail quiet small">{{ row.detail }}</span>
            </th>
            <td v-for="(value, column) in row.values" :key="column">{{ value }}</td>
          </tr>
        </tbody>
        <tfoot v-if="table.total">
          <tr class="strong">
            <th scope="row">{{ t("nightReport.total") }}</th>
            <td v-for="(value, column) in table.total" :key="column">{{ value }}</td>
          </tr>
        </tfoot>
      </table>
    </div>
  </section>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

/* A shadow shows that the table can scroll. The background covers it at the end of the table. */
.scroll {
  overflow-x: auto;
  background:
    linear-gradient(var(--ground), var(--ground)) right / 1.5rem 100% no-repeat local,
    linear-gradient(to right, transparent, var(--line)) right / 1.5rem 100% no-repeat;
}

tr > :first-child {
  min-inline-size: 7rem;
  padding-inline: 0;
  overflow-wrap: anywhere;
}

tr > :not(:first-child) {
  padding-inline-end: 0;
  text-align: end;
}

td {
  white-space: nowrap;
}

tbody th {
  font-weight: normal;
}

.detail {
  display: block;
}
</style>
