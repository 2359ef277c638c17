<script setup lang="ts" generic="T">
/** Renders its slot with a query's data, or else a loading or error state. */
import type { DataState } from "@pinia/colada";
import { computed, type Ref } from "vue";
import { ApiError } from "@/api/errors";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t, type Key } from "@/kit/language";

const { query, page = false } = defineProps<{
  query: { state: Ref<DataState<T, Error, T | undefined>>; refetch: () => Promise<unknown> };
  /** Whether this is the page's main query. If so, an error is shown as the page heading. */
  page?: boolean;
}>();
defineSlots<{ default(props: { data: T }): unknown; waiting?(): unknown }>();

const MESSAGE_BY_STATUS: Record<number, Key> = {
  0: "problem.offline",
  400: "problem.invalidUrl",
  401: "problem.sessionExpired",
  403: "problem.forbidden",
  404: "problem.notFound",
  429: "problem.busy",
  503: "problem.busy",
};
const data = computed(() => query.state.value.data);
const status = computed(() => {
  const { error } = query.state.value;
  return error instanceof ApiError ? error.status : 0;
});
const errorMessage = computed(
  () => query.state.value.error && t(MESSAGE_BY_STATUS[status.value] ?? "problem.generic"),
);
</script>

<template>
  <slot v-if="data !== undefined" :data="data" />
  <div v-else-if="errorMessage" class="panel stack" role="alert">
    <PageTitle v-if="page" :title="errorMessage" />
    <p v-else>{{ errorMessage }}</p>
    <p v-if="status === 400 || status === 404">
      <RouterLink :to="{ name: 'explore' }" class="button">{{ t("nav.explore") }}</RouterLink>
    </p>
    <p v-else-if="status !== 403">
      <button type="button" class="button" @click="query.refetch()">{{ t("retry") }}</button>
    </p>
  </div>
  <div v-else class="waiting" aria-busy="true">
    <slot name="waiting"><div class="skeleton" /></slot>
  </div>
</template>

<style scoped>
.skeleton {
  min-block-size: 12rem;
}

/* Delay the skeleton so that it does not flash for fast responses. */
.waiting {
  animation: late 200ms step-end;
}

@keyframes late {
  from {
    visibility: hidden;
  }
}
</style>
