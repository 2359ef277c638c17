<script setup lang="ts">
/** The accounts that match a search, including hidden and suspended ones. */
import { accountName } from "@/admin/cases/queries";
import OpenCaseButton from "@/admin/cases/OpenCaseButton.vue";
import AccountLinks from "@/admin/components/AccountLinks.vue";
import PagedList from "@/admin/components/PagedList.vue";
import { useAdminList } from "@/admin/queries";
import { body, users } from "@/api/client";
import { tOr } from "@/kit/language";
import { moderationLabel } from "@/moderation/labels";
import { isAdministrator } from "@/users/session";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { text, accountRole = undefined } = defineProps<{
  text: string;
  accountRole?: "organization";
}>();

const list = useAdminList(
  "users",
  () => ({ query: text || undefined, role: accountRole }),
  (query) => body(users.GET("/admin/users", { params: { query } })),
);
</script>

<template>
  <PagedList v-slot="{ item }" :list="list" :item-key="({ id }) => id">
    <div>
      <p class="row">
        <span class="strong">{{ accountName(item) }}</span>
        <StatusBadge v-for="type in item.measures" :key="type" tone="bad">{{
          moderationLabel("measure", type)
        }}</StatusBadge>
      </p>
      <p class="quiet small">
        {{ tOr(item.role, item.role) }} · {{ item.email }} · <code>{{ item.id }}</code>
      </p>
    </div>
    <div class="row apart small">
      <AccountLinks :id="item.id" :role="item.role" />
      <OpenCaseButton
        v-if="isAdministrator"
        target-type="profile"
        :target-id="item.id"
        :name="accountName(item)"
      />
    </div>
  </PagedList>
</template>
