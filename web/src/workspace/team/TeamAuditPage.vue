<script setup lang="ts">
/** The audit log of the organization, newest entry first. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import AuditTable from "@/moderation/audit/AuditTable.vue";
import { eventIdOf } from "@/moderation/audit/entries";
import { organizerId } from "@/teams/acting";
import { useTeamAuditLog } from "@/workspace/team/queries";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const list = useTeamAuditLog();
const entries = computed(() => uniqueItems(list.data.value, ({ id }) => id));
</script>

<template>
  <WorkspaceLayout :title="t('audit.title')">
    <p class="quiet prose">{{ t("audit.hint") }}</p>
    <QueryResult :query="list">
      <AuditTable
        v-if="entries.length"
        v-slot="{ entry }"
        :entries="entries"
        :viewer-id="organizerId"
      >
        <RouterLink
          v-if="entry.action.startsWith('order.')"
          :to="{ name: 'organizerOrder', params: { id: entry.targetId } }"
        >
          {{ t("confirmation.viewOrder") }}
        </RouterLink>
        <RouterLink
          v-else-if="eventIdOf(entry)"
          :to="{ name: 'sales', params: { id: eventIdOf(entry) } }"
        >
          {{ t("workspace.viewEvent") }}
        </RouterLink>
      </AuditTable>
      <EmptyNotice v-else class="panel" :text="t('audit.empty')" />
      <LoadMoreButton :list="list" />
    </QueryResult>
  </WorkspaceLayout>
</template>
