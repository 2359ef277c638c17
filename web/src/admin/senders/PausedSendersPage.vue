<script setup lang="ts">
/** The organizations whose campaigns caused too many bounces or complaints. */
import AdminLayout from "@/admin/AdminLayout.vue";
import PagedList from "@/admin/components/PagedList.vue";
import { useAdminList } from "@/admin/queries";
import PausedSenderCard from "@/admin/senders/PausedSenderCard.vue";
import { body, notifications } from "@/api/client";
import { t } from "@/kit/language";

const list = useAdminList(
  "paused senders",
  () => ({}),
  (query) => body(notifications.GET("/admin/paused-senders", { params: { query } })),
);
</script>

<template>
  <AdminLayout :title="t('admin.senders.title')">
    <p class="quiet prose">{{ t("admin.senders.hint") }}</p>
    <PagedList v-slot="{ item }" :list="list" :item-key="({ organizationId }) => organizationId">
      <PausedSenderCard :sender="item" />
    </PagedList>
  </AdminLayout>
</template>
