<script setup lang="ts">
/** The queue of organizations that requested verification. */
import AdminLayout from "@/admin/AdminLayout.vue";
import FilterChips from "@/admin/components/FilterChips.vue";
import PagedList from "@/admin/components/PagedList.vue";
import { useChoice } from "@/admin/filters";
import { STATES, useVerifications } from "@/admin/verifications/queries";
import VerificationCard from "@/admin/verifications/VerificationCard.vue";
import { t } from "@/kit/language";
import { moderationLabel } from "@/moderation/labels";

const state = useChoice("status", STATES);
const list = useVerifications(() => ({ verificationState: state.value }));
</script>

<template>
  <AdminLayout :title="t('admin.verifications.title')">
    <FilterChips
      v-model="state"
      :label="t('orders.statusLabel')"
      :values="STATES"
      :value-label="(value) => moderationLabel('verification', value)"
    />
    <PagedList v-slot="{ item }" :list="list" :item-key="({ organizationId }) => organizationId">
      <VerificationCard :verification="item" />
    </PagedList>
  </AdminLayout>
</template>
