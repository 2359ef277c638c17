<script setup lang="ts">
/** The audit log entries that match the filters, newest first. */
import { computed, onUnmounted } from "vue";
import { useAdminList } from "@/admin/queries";
import { body, users } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import AuditTable from "@/moderation/audit/AuditTable.vue";

const { filters } = defineProps<{
  filters: {
    actorId?: string;
    organizationId?: string;
    targetId?: string;
    caseId?: string;
    action?: string;
  };
}>();

const POLL_INTERVAL_MS = 5_000;

const list = useAdminList(
  "audit log",
  () => filters,
  (query) => body(users.GET("/admin/audit-log", { params: { query } })),
);
const entries = computed(() => uniqueItems(list.data.value, ({ id }) => id));

// Entries pass through the outbox, so they appear shortly after the action has been confirmed.
const timer = setInterval(() => {
  // Each poll of the reads would itself add a read.
  if (filters.action) return;
  if (!document.hidden && list.data.value?.pages.length === 1) void list.refresh();
}, POLL_INTERVAL_MS);
onUnmounted(() => clearInterval(timer));
</script>

<template>
  <QueryResult :query="list">
    <div v-if="entries.length" class="stack">
      <AuditTable v-slot="{ entry }" :entries="entries">
        <RouterLink
          v-if="entry.caseId && !filters.caseId"
          class="case"
          :to="{ name: 'adminCase', params: { id: entry.caseId } }"
          >{{ t("admin.audit.viewCase") }}</RouterLink
        >
        <details v-if="entry.recordIds?.length">
          <summary>{{ t("admin.audit.recordIds", { count: entry.recordIds.length }) }}</summary>
          <p v-for="id in entry.recordIds" :key="id">
            <code>{{ id }}</code>
          </p>
        </details>
      </AuditTable>
      <LoadMoreButton :list="list" />
    </div>
    <p v-else class="panel quiet" role="status">{{ t("admin.noResults") }}</p>
  </QueryResult>
</template>

<style scoped>
/* The link can directly follow another one, so it needs the minimum size of a target. */
.case {
  display: inline-flex;
  align-items: center;
  min-block-size: 1.5rem;
}
</style>
