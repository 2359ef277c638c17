<script setup lang="ts">
/** Links to the admin lists, filtered by one account. */
import { t } from "@/kit/language";
import { isAdministrator } from "@/users/session";

const { id, role = "" } = defineProps<{ id: string; role?: string | null }>();
</script>

<template>
  <p class="row small">
    <RouterLink
      v-if="isAdministrator"
      :to="{ name: 'adminCases', query: { status: 'all', account: id } }"
      class="chip"
      >{{ t("admin.cases.title") }}</RouterLink
    >
    <RouterLink
      :to="{ name: 'adminSearch', query: { of: 'orders', query: id } }"
      aria-current-value="false"
      class="chip"
      >{{ t("admin.search.orders") }}</RouterLink
    >
    <RouterLink v-if="role" :to="{ name: 'adminAccess', params: { id } }" class="chip">{{
      t("admin.access.title")
    }}</RouterLink>
    <template v-if="isAdministrator && role !== 'member'">
      <RouterLink
        :to="{ name: 'adminSearch', query: { of: 'events', account: id } }"
        aria-current-value="false"
        class="chip"
        >{{ t("admin.search.events") }}</RouterLink
      >
      <RouterLink :to="{ name: 'adminPayouts', query: { account: id } }" class="chip">{{
        t("payouts.title")
      }}</RouterLink>
    </template>
  </p>
</template>
