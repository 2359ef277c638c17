<script setup lang="ts">
/** The case queue. By default it lists open and appealed cases, oldest first. */
import AdminLayout from "@/admin/AdminLayout.vue";
import CaseStatus from "@/admin/cases/CaseStatus.vue";
import { accountName, CASE_FILTERS, useCases, type CaseFilter } from "@/admin/cases/queries";
import AccountFilter from "@/admin/components/AccountFilter.vue";
import FilterChips from "@/admin/components/FilterChips.vue";
import PagedList from "@/admin/components/PagedList.vue";
import { useChoice } from "@/admin/filters";
import { t } from "@/kit/language";
import { formatRelativeTime } from "@/kit/time";
import { moderationLabel, targetKind } from "@/moderation/labels";
import { useQueryParameter } from "@/workspace/eventFilter";

const status = useChoice("status", CASE_FILTERS);
const accountId = useQueryParameter("account");
const list = useCases(() => ({
  status: status.value === "all" ? undefined : status.value,
  ownerId: accountId.value || undefined,
}));

function filterLabel(filter: CaseFilter): string {
  if (filter === "all") return t("all");
  return filter === "waiting" ? t("admin.cases.waiting") : moderationLabel("status", filter);
}
</script>

<template>
  <AdminLayout :title="t('admin.cases.title')">
    <FilterChips
      v-model="status"
      :label="t('orders.statusLabel')"
      :values="CASE_FILTERS"
      :value-label="filterLabel"
    />
    <AccountFilter v-model="accountId" />
    <PagedList
      v-slot="{ item }"
      :list="list"
      :item-key="({ id }) => id"
      :empty-text="status === 'waiting' ? t('admin.cases.empty') : ''"
    >
      <div>
        <p class="row apart">
          <RouterLink
            :id="item.id"
            :to="{ name: 'adminCase', params: { id: item.id } }"
            class="strong"
          >
            {{ item.title || moderationLabel("target", targetKind(item)) }}
          </RouterLink>
          <CaseStatus :status="item.status" />
        </p>
        <p class="quiet small">
          {{ moderationLabel("target", targetKind(item)) }} · {{ accountName(item.owner) }} ·
          {{ t("admin.cases.reportCount", { count: item.reportCount }) }} ·
          {{ formatRelativeTime(item.waitingSince ?? item.updatedAt) }}
        </p>
      </div>
      <p v-if="item.grounds.length" class="row small">
        <span v-for="ground in item.grounds" :key="ground" class="chip">{{
          moderationLabel("ground", ground)
        }}</span>
      </p>
    </PagedList>
  </AdminLayout>
</template>
