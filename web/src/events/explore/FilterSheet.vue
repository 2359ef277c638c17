<script setup lang="ts">
/** A button that opens the search filters in a bottom sheet, for small screens. */
import { computed, ref } from "vue";
import type { FilterOptions } from "@/events/explore/filterOptions";
import FilterPanel from "@/events/explore/FilterPanel.vue";
import { useFilters } from "@/events/search";
import AppIcon from "@/kit/components/AppIcon.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";

const { options, total } = defineProps<{ options: FilterOptions; total: number | undefined }>();

const isOpen = ref(false);
const { query, activeFilters } = useFilters();
const activeCount = computed(
  () => activeFilters.value.filter(({ name }) => name !== "query").length,
);
</script>

<template>
  <button type="button" class="chip" aria-haspopup="dialog" @click="isOpen = true">
    <AppIcon name="settings" width="18" height="18" />{{ t("filters") }}
    <strong v-if="activeCount">({{ activeCount }})</strong>
  </button>
  <ModalDialog v-model="isOpen" :title="t('filters')" class="sheet">
    <FilterPanel :options="options" />
    <div class="row apart actions">
      <RouterLink :to="{ query: { query: query.query, view: query.view } }" class="button plain">
        {{ t("explore.clearFilters") }}
      </RouterLink>
      <button type="button" class="button main" @click="isOpen = false">
        {{ total === undefined ? t("filter.show") : t("filter.showResults", { count: total }) }}
      </button>
    </div>
  </ModalDialog>
</template>

<style scoped>
/* The height is fixed, so that the filters do not move when the number of values changes. */
.sheet {
  inline-size: 100%;
  max-inline-size: 40rem;
  block-size: 88dvh;
  margin-block-end: 0;
  border-end-start-radius: 0;
  border-end-end-radius: 0;
  overscroll-behavior: contain;
  scroll-padding-block-end: 5rem;
}

.sheet :deep(.inside) {
  grid-template-rows: auto 1fr auto;
  min-block-size: 100%;
  padding-block-end: 0;
}

.actions {
  position: sticky;
  inset-block-end: 0;
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
  background: var(--raised);
}
</style>
