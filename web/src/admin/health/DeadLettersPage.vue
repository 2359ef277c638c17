<script setup lang="ts">
/** The oldest dead letters of one queue, with replay. */
import { useRoute } from "vue-router";
import AdminLayout from "@/admin/AdminLayout.vue";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import { useAdminQuery } from "@/admin/queries";
import { body, users } from "@/api/client";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";

/** The number of dead letters that the API returns at most. */
const LIMIT = 100;

const path = { queue: String(useRoute().params.id) };
const query = useAdminQuery(["dead letters", path.queue], async () => {
  const params = { path };
  return (await body(users.GET("/admin/queues/{queue}/dead-letters", { params }))).items;
});

async function replay(limit: number): Promise<string> {
  const options = { params: { path }, body: { limit } };
  const { replayed } = await body(users.POST("/admin/queues/{queue}/replay", options));
  return t("admin.deadLetters.replayed", { count: replayed });
}
</script>

<template>
  <AdminLayout :title="t('admin.deadLetters.title')">
    <template #actions>
      <ActionDialog
        v-if="query.data.value?.length"
        :label="t('admin.deadLetters.replay')"
        :subject="query.data.value.length"
        :send="replay"
        tone="main"
      >
        <p>{{ t("admin.deadLetters.replayHint") }}</p>
      </ActionDialog>
    </template>
    <p class="quiet prose">
      {{ t("admin.deadLetters.hint", { queue: path.queue, limit: LIMIT }) }}
    </p>
    <QueryResult v-slot="{ data }" :query="query">
      <ol v-if="data.length" class="stack small">
        <li v-for="(letter, index) in data" :key="index" class="panel stack small">
          <p class="row apart">
            <code class="strong">{{ letter.type }}</code>
            <span v-if="letter.occurredAt" class="quiet">{{
              formatDateTime(letter.occurredAt)
            }}</span>
          </p>
          <code>{{ letter.reason }}</code>
          <code class="quiet">{{ letter.messageId }} · {{ letter.key }}</code>
        </li>
      </ol>
      <p v-else class="panel quiet">{{ t("admin.deadLetters.empty") }}</p>
    </QueryResult>
  </AdminLayout>
</template>
