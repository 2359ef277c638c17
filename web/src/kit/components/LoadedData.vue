<script setup lang="ts" generic="T">
/** What a query found, or what there is to say until it has: waiting, failed, forbidden, gone. */
import type { DataState } from "@pinia/colada";
import { computed, type Ref } from "vue";
import { Failure } from "@/api/failure";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t, type Key } from "@/kit/language";

const { query, page = false } = defineProps<{
  query: { state: Ref<DataState<T, Error, T | undefined>>; refetch: () => Promise<unknown> };
  /** Whether a page is nothing without it: then its heading says what is wrong. */
  page?: boolean;
}>();
defineSlots<{ default(props: { data: T }): unknown; waiting?(): unknown }>();

const WORDS: Record<number, Key> = {
  0: "problem.offline",
  400: "problem.address",
  401: "problem.signedOut",
  403: "problem.forbidden",
  404: "problem.gone",
  429: "problem.busy",
  503: "problem.busy",
};
const data = computed(() => query.state.value.data);
const status = computed(() => {
  const { error } = query.state.value;
  return error instanceof Failure ? error.status : 0;
});
const words = computed(() => query.state.value.error && t(WORDS[status.value] ?? "problem.other"));
</script>

<template>
  <slot v-if="data !== undefined" :data="data" />
  <div v-else-if="words" class="panel stack" role="alert">
    <PageTitle v-if="page" :title="words" />
    <p v-else>{{ words }}</p>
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

/* What comes at once needs no skeleton. */
.waiting {
  animation: late 200ms step-end;
}

@keyframes late {
  from {
    visibility: hidden;
  }
}
</style>
