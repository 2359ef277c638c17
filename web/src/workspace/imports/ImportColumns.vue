<script setup lang="ts">
/** The columns of a file, each with its first cells and the field that it is imported as. */
import { useId } from "vue";
import { t } from "@/kit/language";
import type { ColumnField, Report } from "@/workspace/imports/imports";

const { report } = defineProps<{ report: Report }>();
const emit = defineEmits<{ field: [index: number, field: ColumnField]; header: [row: number] }>();

const id = useId();
// The detected header can be below title rows. Ticking the box again returns to that row.
const headerRow = report.headerRow || 1;

function select(index: number, event: Event): void {
  emit("field", index, (event.target as HTMLSelectElement).value as ColumnField);
}
</script>

<template>
  <label class="choice">
    <input
      type="checkbox"
      :checked="report.headerRow > 0"
      @change="emit('header', ($event.target as HTMLInputElement).checked ? headerRow : 0)"
    />
    {{ t("import.hasHeader", { row: headerRow }) }}
  </label>
  <ul :aria-label="t('import.columns')">
    <li
      v-for="({ title, examples, field }, index) in report.columns"
      :key="index"
      class="row apart"
    >
      <div class="cells">
        <label :for="`${id}-${index}`" class="strong">
          <bdi>{{ title || t("import.column", { number: index + 1 }) }}</bdi>
        </label>
        <p class="quiet small">{{ examples.filter(Boolean).join(" · ") }}</p>
      </div>
      <select :id="`${id}-${index}`" :value="field" @change="select(index, $event)">
        <option
          v-for="option in ['ignored' as const, ...report.fields]"
          :key="option"
          :value="option"
        >
          {{ t(`import.field.${option}`) }}
        </option>
      </select>
    </li>
  </ul>
</template>

<style scoped>
.choice {
  display: flex;
  gap: 0.75rem;
  align-items: center;
}

.choice input {
  flex: none;
}

li.row {
  flex-wrap: nowrap;
  padding-block: 0.5rem;
  border-block-start: 1px solid var(--line);
}

.cells {
  flex: 1;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}

.cells p {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
}

select {
  flex: none;
  inline-size: min(12rem, 52%);
}
</style>
