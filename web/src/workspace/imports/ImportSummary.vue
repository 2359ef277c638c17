<script setup lang="ts">
/** What an import does or did, and its errors by row. */
import { computed } from "vue";
import { locale, t } from "@/kit/language";
import { OUTCOMES, rowErrorText, type ImportKind, type Report } from "@/workspace/imports/imports";

const { kind, report } = defineProps<{ kind: ImportKind; report: Report }>();

const counts = computed(() =>
  [...OUTCOMES, "invalid" as const]
    .filter((outcome) => report[outcome])
    .map((outcome) => ({
      label: t(
        outcome === "skipped" && kind === "contacts"
          ? "import.count.unsubscribed"
          : `import.count.${outcome}`,
      ),
      count: report[outcome].toLocaleString(locale.value),
    })),
);
const unlistedErrors = computed(() => report.invalid - report.errors.length);
</script>

<template>
  <div role="status">
    <dl>
      <div v-for="{ label, count } in counts" :key="label" class="row apart">
        <dt>{{ label }}</dt>
        <dd class="strong">{{ count }}</dd>
      </div>
    </dl>
  </div>
  <section
    v-if="report.errors.length"
    class="notice bad errors"
    tabindex="0"
    :aria-label="t('import.count.invalid')"
  >
    <ul class="stack small">
      <li v-for="error in report.errors" :key="error.row">
        <p class="strong">
          {{ t("import.row", { row: error.row }) }}
          <template v-if="error.value">
            · <bdi>{{ error.value }}</bdi>
          </template>
        </p>
        <p class="small">{{ rowErrorText(error) }}</p>
      </li>
      <li v-if="unlistedErrors">{{ t("import.moreErrors", { count: unlistedErrors }) }}</li>
    </ul>
  </section>
</template>

<style scoped>
dl .row {
  flex-wrap: nowrap;
}

.errors {
  max-block-size: 14rem;
  overflow-y: auto;
  overflow-wrap: anywhere;
}
</style>
