<script setup lang="ts">
/** Helps a locked-out user: ends the sessions, or resets the second factors. */
import { useRoute } from "vue-router";
import AdminLayout from "@/admin/AdminLayout.vue";
import { accountName } from "@/admin/cases/queries";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import AdminSection from "@/admin/components/AdminSection.vue";
import { rejectionText, useAdminQuery } from "@/admin/queries";
import { body, users } from "@/api/client";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, tOr } from "@/kit/language";
import { formatDateTime } from "@/kit/time";

const RESET_PATH = "/admin/users/{user_id}/second-factor-reset";

const userId = String(useRoute().params.id);
const options = { params: { path: { user_id: userId } } };
const query = useAdminQuery(["access", userId], () =>
  body(users.GET("/admin/users/{user_id}/access", options)),
);

async function endSessions(): Promise<string> {
  await body(users.DELETE("/admin/users/{user_id}/sessions", options));
  return t("moderation.action.account.sign-out");
}

async function requestReset(): Promise<string> {
  await body(users.POST(RESET_PATH, options));
  return t("moderation.action.account.request-reset");
}

async function cancelReset(): Promise<string> {
  await body(users.DELETE(RESET_PATH, options));
  return t("moderation.action.account.cancel-reset");
}
</script>

<template>
  <AdminLayout :title="t('admin.access.title')">
    <p v-if="rejectionText(query.error.value)" class="notice" role="alert">
      {{ rejectionText(query.error.value) }}
    </p>
    <QueryResult v-else v-slot="{ data: { account, factors, reset } }" :query="query">
      <div class="panel row apart">
        <p class="strong">{{ accountName(account) }}</p>
        <ActionDialog :label="t('admin.access.signOut')" :subject="userId" :send="endSessions">
          <p>{{ t("admin.access.signOutHint") }}</p>
        </ActionDialog>
      </div>
      <AdminSection :title="t('admin.access.factors')">
        <div class="panel stack">
          <ul v-if="factors.length" class="stack">
            <li v-for="(factor, index) in factors" :key="index" class="row apart">
              <span>{{ tOr(`admin.access.factor.${factor.type}`, factor.type) }}</span>
              <span class="quiet small">{{ formatDateTime(factor.createdAt) }}</span>
            </li>
          </ul>
          <p v-else class="quiet">{{ t("admin.error.no-second-factor") }}</p>
          <p v-if="reset?.hasObjection" class="notice bad">{{ t("admin.access.objected") }}</p>
          <template v-if="reset && !reset.hasObjection">
            <p class="notice">
              {{ t("admin.access.pending", { time: formatDateTime(reset.dueAt) }) }}
            </p>
            <ActionDialog :label="t('admin.access.cancel')" :subject="userId" :send="cancelReset">
              <p>{{ t("admin.access.cancelHint") }}</p>
            </ActionDialog>
          </template>
          <ActionDialog
            v-else-if="factors.length"
            :label="t('admin.access.reset')"
            :subject="userId"
            :send="requestReset"
            tone="danger"
          >
            <p>{{ t("admin.access.resetHint") }}</p>
          </ActionDialog>
        </div>
      </AdminSection>
    </QueryResult>
  </AdminLayout>
</template>
