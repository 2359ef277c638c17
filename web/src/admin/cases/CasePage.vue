<script setup lang="ts">
/** One case with its reports, decisions, affected events and history. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import AdminLayout from "@/admin/AdminLayout.vue";
import AuditList from "@/admin/audit/AuditList.vue";
import CaseOverview from "@/admin/cases/CaseOverview.vue";
import DecisionCard from "@/admin/cases/DecisionCard.vue";
import DecisionDialog from "@/admin/cases/DecisionDialog.vue";
import { fetchCase, useReports } from "@/admin/cases/queries";
import ReportCard from "@/admin/cases/ReportCard.vue";
import AdminSection from "@/admin/components/AdminSection.vue";
import PagedList from "@/admin/components/PagedList.vue";
import EventResults from "@/admin/events/EventResults.vue";
import { rejectionText, useAdminQuery } from "@/admin/queries";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { targetKind } from "@/moderation/labels";

const caseId = String(useRoute().params.id);
const query = useAdminQuery(["case", caseId], () => fetchCase(caseId));
const moderationCase = query.data;
const reports = useReports(caseId);
const rejection = computed(() => rejectionText(query.error.value));

const eventFilters = computed(() => {
  if (!moderationCase.value) return undefined;
  const { targetType, targetId, owner } = moderationCase.value;
  if (targetKind(moderationCase.value) === "event") return { q: targetId };
  return targetType === "profile" && owner.role !== "member"
    ? { organizerId: targetId }
    : undefined;
});
</script>

<template>
  <AdminLayout :title="moderationCase?.title || t('admin.case.title')">
    <template #actions>
      <DecisionDialog v-if="moderationCase" :moderation-case="moderationCase" />
    </template>
    <p v-if="rejection" class="notice bad" role="alert">{{ rejection }}</p>
    <QueryResult v-else v-slot="{ data }" :query="query">
      <CaseOverview :moderation-case="data" />
      <AdminSection v-if="data.decisions.length" :title="t('admin.case.decisions')">
        <DecisionCard
          v-for="decision in data.decisions"
          :key="decision.id"
          :moderation-case="data"
          :decision="decision"
        />
      </AdminSection>
      <AdminSection :title="t('admin.case.reports')">
        <PagedList v-slot="{ item }" :list="reports" :item-key="({ id }) => id">
          <ReportCard :case-id="caseId" :report="item" />
        </PagedList>
      </AdminSection>
      <AdminSection
        v-if="eventFilters"
        :title="t('admin.search.events')"
        :hint="t('admin.case.eventsHint')"
      >
        <EventResults :filters="eventFilters" :case-id="caseId" />
      </AdminSection>
      <AdminSection :title="t('admin.case.history')">
        <AuditList :filters="{ caseId }" />
      </AdminSection>
    </QueryResult>
  </AdminLayout>
</template>
