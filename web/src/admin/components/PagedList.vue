<script setup lang="ts" generic="Item">
/** A paginated list of panels, with its loading, error and empty states. */
import { computed } from "vue";
import type { AdminList } from "@/admin/queries";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";

const {
  list,
  itemKey,
  emptyText = "",
} = defineProps<{
  list: AdminList<Item>;
  itemKey: (item: Item) => string;
  emptyText?: string;
}>();
defineSlots<{ default(props: { item: Item }): unknown }>();

const items = computed(() => uniqueItems(list.data.value, itemKey));
</script>

<template>
  <QueryResult :query="list">
    <div class="stack">
      <ul v-if="items.length" class="stack">
        <li v-for="item in items" :key="itemKey(item)" class="panel stack">
          <slot :item="item" />
        </li>
      </ul>
      <p v-else class="panel quiet" role="status">{{ emptyText || t("admin.noResults") }}</p>
      <LoadMoreButton :list="list" />
    </div>
  </QueryResult>
</template>

<style scoped>
ul {
  --gap: 0.75rem;
}

.panel {
  padding: 1rem;
}
</style>
