<script setup lang="ts">
/** Loads the next page of a list. After going back, reloads pages up to the saved position. */
import { computed, nextTick, useTemplateRef, watch, type Ref } from "vue";
import { ApiError } from "@/api/errors";
import { t } from "@/kit/language";
import { pagePosition } from "@/kit/pagePosition";
import { showToast } from "@/kit/toasts";

const { list, shrinks } = defineProps<{
  list: {
    data?: Ref<{ pages: unknown[] } | undefined>;
    hasNextPage: Ref<boolean>;
    asyncStatus: Ref<string>;
    loadNextPage: (options?: { throwOnError: boolean }) => Promise<unknown>;
    refresh?: (throwOnError: boolean) => Promise<unknown>;
  };
  /**
   * Set if the user can remove items. The list is then refreshed first, so no items are skipped.
   */
  shrinks?: boolean;
}>();
const place = useTemplateRef("place");
const pages = computed(() => list.data?.value?.pages.length ?? 0);
const isRestoring = computed(
  () => list.asyncStatus.value === "loading" && pagePosition.needsMorePages(pages.value),
);

let lastRequestedCount = 0;
watch(
  // Request each page once, in sequence. The user retries a failed page with the button.
  () => (list.asyncStatus.value === "idle" ? pages.value : 0),
  (count) => {
    if (
      count <= lastRequestedCount ||
      !list.hasNextPage.value ||
      !pagePosition.needsMorePages(count)
    )
      return;
    lastRequestedCount = count;
    void list.loadNextPage();
  },
  { immediate: true, flush: "post" },
);

/** Loads the next page and moves focus from the button to the first new item. */
async function load(): Promise<void> {
  if (list.asyncStatus.value === "loading") return;
  const container = place.value?.parentElement;
  const focused = document.activeElement;
  const preventScroll = !focused?.matches(":focus-visible");
  let count: number;
  try {
    if (shrinks) await list.refresh?.(true).then(() => nextTick());
    count = container?.querySelectorAll("li").length ?? 0;
    await list.loadNextPage({ throwOnError: true });
  } catch (error) {
    const isOffline = error instanceof ApiError && error.status === 0;
    return showToast(t(isOffline ? "problem.offlineRetry" : "problem.generic"), "bad");
  }
  await nextTick();
  if (![focused, document.body].includes(document.activeElement)) return;
  const added = container?.querySelectorAll("li")[count];
  added?.querySelector<HTMLElement>("a, button")?.focus({ preventScroll });
}
</script>

<template>
  <div ref="place" :data-pages="pages" :aria-busy="isRestoring">
    <p v-if="list.hasNextPage.value" class="row more">
      <button
        type="button"
        class="button"
        :aria-disabled="list.asyncStatus.value === 'loading'"
        @click="load"
      >
        {{ t("more") }}
      </button>
    </p>
  </div>
</template>

<style scoped>
div {
  display: contents;
}

.more {
  justify-content: center;
}
</style>
