<script setup lang="ts">
/** A reporter's receipt and the outcome. The token in the URL fragment grants access. */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { useRoute } from "vue-router";
import { body, users } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, tOr } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { moderationLabel } from "@/moderation/labels";
import { useLinkToken } from "@/site/linkToken";
import OperatorContact from "@/site/OperatorContact.vue";

const route = useRoute();
const { id, token, requireToken } = useLinkToken("report");
const url = computed(() => `${location.origin}${route.path}#${token.value}`);

const report = useQuery({
  key: () => ["moderation", "report", id, token.value],
  query: () => {
    const options = { params: { path: { report_id: id } }, body: { token: requireToken() } };
    return body(users.POST("/moderation/reports/{report_id}/status", options));
  },
  staleTime: 0,
});
</script>

<template>
  <div class="page narrow stack">
    <QueryResult v-slot="{ data }" :query="report" page>
      <PageTitle :title="t('reporting.title')" />
      <div class="notice" :class="{ good: data.outcome === 'action-taken' }">
        <p class="strong">{{ moderationLabel("outcome", data.outcome) }}</p>
        <p>{{ tOr(`reporting.outcome.${data.outcome}`, "") }}</p>
      </div>
      <dl class="panel">
        <dt>{{ t("reporting.content") }}</dt>
        <dd>{{ moderationLabel("target", data.isArtist ? "artist" : data.targetType) }}</dd>
        <dt>{{ t("reporting.ground") }}</dt>
        <dd>{{ moderationLabel("ground", data.ground) }}</dd>
        <dt>{{ t("reporting.received") }}</dt>
        <dd>{{ formatDateTime(data.createdAt) }}</dd>
        <template v-if="data.decidedAt">
          <dt>{{ t("reporting.decided") }}</dt>
          <dd>{{ formatDateTime(data.decidedAt) }}</dd>
        </template>
        <dt>{{ t("reporting.reference") }}</dt>
        <dd>
          <code>{{ data.id }}</code>
        </dd>
      </dl>
      <FormField v-slot="{ bind }" :label="t('reporting.link')" :hint="t('reporting.linkHint')">
        <input
          v-bind="bind"
          :value="url"
          readonly
          @focus="($event.target as HTMLInputElement).select()"
        />
      </FormField>
      <p v-if="data.decidedAt">{{ t("reporting.redress") }}</p>
      <OperatorContact />
    </QueryResult>
  </div>
</template>

<style scoped>
dt {
  color: var(--quiet);
  font-size: var(--step--1);
}

dd + dt {
  margin-block-start: 0.75rem;
}
</style>
