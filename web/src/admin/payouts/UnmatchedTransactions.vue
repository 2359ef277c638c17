<script setup lang="ts">
/** The differences between the payment provider's balance and the ledger. */
import AdminSection from "@/admin/components/AdminSection.vue";
import PagedList from "@/admin/components/PagedList.vue";
import { useAdminList } from "@/admin/queries";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import { currencyDigits, formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";

const list = useAdminList(
  "unmatched transactions",
  () => ({}),
  (query) => body(ticketing.GET("/admin/unmatched-transactions", { params: { query } })),
);

function formatDifference({ minorAmount, currency }: { minorAmount: number; currency: string }) {
  const money = formatMoney(minorAmount / 10 ** currencyDigits(currency.toUpperCase()), currency);
  return t("admin.payouts.difference", { money });
}
</script>

<template>
  <AdminSection :title="t('admin.payouts.unmatched')">
    <PagedList
      v-slot="{ item }"
      :list="list"
      :item-key="({ subject }) => subject"
      :empty-text="t('admin.payouts.noUnmatched')"
    >
      <p class="row apart">
        <RouterLink
          v-if="item.subject.startsWith('order_')"
          :to="{ name: 'adminOrder', params: { id: item.subject } }"
          ><code>{{ item.subject }}</code></RouterLink
        >
        <code v-else>{{ item.subject }}</code>
        <span class="quiet small">{{ formatDateTime(item.since) }}</span>
      </p>
      <p v-for="difference in item.differences" :key="difference.currency">
        {{ formatDifference(difference) }}
      </p>
    </PagedList>
  </AdminSection>
</template>
