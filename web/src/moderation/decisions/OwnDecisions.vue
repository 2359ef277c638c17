<script setup lang="ts">
/** The decisions against the user's account and content, newest first. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, users } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import DecisionStatus from "@/moderation/decisions/DecisionStatus.vue";
import { decisionLabel, moderationLabel, targetKind } from "@/moderation/labels";
import { useModerationStatus } from "@/moderation/status";
import { hasVerifiedEmail } from "@/users/session";
import VerifyEmail from "@/users/VerifyEmail.vue";

const list = useInfiniteQuery({
  key: () => ["moderation", "decisions", hasVerifiedEmail.value],
  query: ({ pageParam }) => {
    const query = { cursor: pageParam || undefined };
    return body(users.GET("/moderation/decisions", { params: { query } }));
  },
  initialPageParam: "",
  getNextPageParam: (page) => page.nextCursor ?? null,
  staleTime: 0,
});
const decisions = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const { data: status } = useModerationStatus();
// Decisions against an earlier account with the same email address need a verified address.
const hasWithheldDecisions = computed(() => {
  if (hasVerifiedEmail.value || list.hasNextPage.value) return false;
  const listedIds = decisions.value.map(({ id }) => id);
  return status.value?.decisionIds.some((id) => !listedIds.includes(id));
});
</script>

<template>
  <section class="stack" :aria-label="t('decisions.list')">
    <h2>{{ t("decisions.list") }}</h2>
    <QueryResult :query="list">
      <VerifyEmail v-if="hasWithheldDecisions" />
      <ul v-if="decisions.length" class="stack">
        <li v-for="decision in decisions" :key="decision.id" class="panel stack">
          <div>
            <RouterLink
              :id="`decision-${decision.id}`"
              :to="{ name: 'decision', params: { id: decision.id } }"
              class="strong"
            >
              {{ moderationLabel("target", targetKind(decision)) }}
              <template v-if="decision.title">· {{ decision.title }}</template>
            </RouterLink>
            <p class="small">{{ decisionLabel(decision) }}</p>
          </div>
          <DecisionStatus :decision="decision" />
        </li>
      </ul>
      <p v-else-if="!hasWithheldDecisions" class="quiet">{{ t("decisions.empty") }}</p>
      <LoadMoreButton :list="list" />
    </QueryResult>
  </section>
</template>
