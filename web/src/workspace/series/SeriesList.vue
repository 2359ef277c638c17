<script setup lang="ts">
/** The organization's series. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import { useOwnSeries } from "@/events/series/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { summaryOf } from "@/workspace/series/summary";

const list = useOwnSeries();
const items = computed(() => uniqueItems(list.data.value, ({ seriesId }) => seriesId));
</script>

<template>
  <div class="stack">
    <QueryResult :query="list">
      <ul v-if="items.length" class="stack small">
        <li v-for="series in items" :key="series.seriesId" class="panel stack small">
          <h3>
            <RouterLink :to="{ name: 'organizerSeries', params: { id: series.seriesId } }">{{
              series.title
            }}</RouterLink>
          </h3>
          <p class="quiet">{{ summaryOf(series) }}</p>
        </li>
      </ul>
      <EmptyNotice v-else class="panel" :text="t('series.none')" />
    </QueryResult>
    <LoadMoreButton :list="list" />
  </div>
</template>
