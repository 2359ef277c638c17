<script setup lang="ts">
/** Loads the next part of a list where there is one, and on the way back all that were there. */
import { computed, nextTick, useTemplateRef, watch, type Ref } from "vue";
import { Failure } from "@/api/failure";
import { arrival } from "@/kit/arrival";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";

const { list, shrinks } = defineProps<{
  list: {
    data?: Ref<{ pages: unknown[] } | undefined>;
    hasNextPage: Ref<boolean>;
    asyncStatus: Ref<string>;
    loadNextPage: (options?: { throwOnError: boolean }) => Promise<unknown>;
    refresh?: (throwOnError: boolean) => Promise<unknown>;
  };
  /** Whether its reader takes items out: the next offset would then skip as many. */
  shrinks?: boolean;
}>();
const place = useTemplateRef("place");
const pages = computed(() => list.data?.value?.pages.length ?? 0);
const isReturning = computed(
  () => list.asyncStatus.value === "loading" && arrival.isBefore(pages.value),
);

let asked = 0;
watch(
  // Each once, after the one before has arrived: one that fails is for people to ask for again.
  () => (list.asyncStatus.value === "idle" ? pages.value : 0),
  (count) => {
    if (count <= asked || !list.hasNextPage.value || !arrival.isBefore(count)) return;
    asked = count;
    void list.loadNextPage();
  },
  { immediate: true, flush: "post" },
);

/** Goes on at the first new item: the button may be gone, and is behind all of them if it is not. */
async function load(): Promise<void> {
  if (list.asyncStatus.value === "loading") return;
  const around = place.value?.parentElement;
  const focused = document.activeElement;
  const preventScroll = !focused?.matches(":focus-visible");
  let count: number;
  try {
    if (shrinks) await list.refresh?.(true).then(() => nextTick());
    count = around?.querySelectorAll("li").length ?? 0;
    await list.loadNextPage({ throwOnError: true });
  } catch (error) {
    const isOffline = error instanceof Failure && error.status === 0;
    return tell(t(isOffline ? "problem.unsent" : "problem.other"), "bad");
  }
  await nextTick();
  if (![focused, document.body].includes(document.activeElement)) return;
  const added = around?.querySelectorAll("li")[count];
  added?.querySelector<HTMLElement>("a, button")?.focus({ preventScroll });
}
</script>

<template>
  <div ref="place" :data-pages="pages" :aria-busy="isReturning">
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
