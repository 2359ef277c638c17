<script setup lang="ts">
/** The reports that the user sent while signed in, newest first. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, users } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { moderationLabel } from "@/moderation/labels";
import { reportRoute } from "@/moderation/reports/routes";

const list = useInfiniteQuery({
  key: ["moderation", "reports"],
  query: ({ pageParam }) => {
    const query = { cursor: pageParam || undefined };
    return body(users.GET("/moderation/reports", { params: { query } }));
  },
  initialPageParam: "",
  getNextPageParam: (page) => page.nextCursor ?? null,
  staleTime: 0,
});
const reports = computed(() => uniqueItems(list.data.value, ({ id }) => id));
</script>

<template>
  <section class="stack" :aria-label="t('reporting.list')">
    <h2>{{ t("reporting.list") }}</h2>
    <QueryResult :query="list">
      <ul v-if="reports.length" class="stack">
        <li v-for="report in reports" :key="report.id" class="panel">
          <RouterLink :id="`report-${report.id}`" :to="reportRoute(report)" class="strong">
            {{ moderationLabel("target", report.isArtist ? "artist" : report.targetType) }} ·
            {{ moderationLabel("ground", report.ground) }}
          </RouterLink>
          <p class="quiet small">
            {{ moderationLabel("outcome", report.outcome) }} ·
            {{ formatDateTime(report.createdAt) }}
          </p>
        </li>
      </ul>
      <p v-else class="quiet">{{ t("reporting.empty") }}</p>
      <LoadMoreButton :list="list" />
    </QueryResult>
  </section>
</template>
