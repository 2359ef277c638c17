<script setup lang="ts">
/** A security notice, whose recipient can object. The token in the URL fragment grants access. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { body, users } from "@/api/client";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { showSaveError } from "@/moderation/errors";
import { useLinkToken } from "@/site/linkToken";
import OperatorContact from "@/site/OperatorContact.vue";

const { id, token, requireToken } = useLinkToken("security-notice");
const cache = useQueryCache();
const key = () => ["security-notices", id, token.value];
const options = () => ({ params: { path: { notice_id: id } }, body: { token: requireToken() } });

const notice = useQuery({
  key,
  query: () => body(users.POST("/security-notices/{notice_id}/status", options())),
  staleTime: 0,
});
const { mutate: object, isLoading } = useMutation({
  mutation: () => body(users.POST("/security-notices/{notice_id}/objection", options())),
  onError: (error) => showSaveError(error),
  onSettled: () => cache.invalidateQueries({ key: key() }),
});
</script>

<template>
  <div class="page narrow stack">
    <QueryResult v-slot="{ data }" :query="notice" page>
      <PageTitle :title="data.objectedAt ? t('security.objectedTitle') : data.subject" />
      <p :class="{ quiet: data.objectedAt }">{{ data.body }}</p>
      <template v-if="data.objectedAt">
        <p class="notice good" role="status">
          {{ t("security.objected", { time: formatDateTime(data.objectedAt) }) }}
        </p>
        <p>{{ t("security.objectedAdvice") }}</p>
        <p>
          <RouterLink :to="{ name: 'forgotten' }" class="button main">
            {{ t("security.resetPassword") }}
          </RouterLink>
        </p>
      </template>
      <div v-else-if="data.acceptsObjection" class="panel stack">
        <p>{{ t("security.objectHint") }}</p>
        <p>
          <button type="button" class="button danger" :aria-disabled="isLoading" @click="object()">
            {{ t("security.object") }}
          </button>
        </p>
      </div>
      <p v-else class="notice">{{ t("security.objectionClosed") }}</p>
      <OperatorContact />
    </QueryResult>
  </div>
</template>
