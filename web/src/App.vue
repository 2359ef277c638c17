<script setup lang="ts">
import { onErrorCaptured, ref } from "vue";
import { useRoute, useRouter } from "vue-router";
import DeferredContent from "@/kit/components/DeferredContent.vue";
import LiveRegion from "@/kit/components/LiveRegion.vue";
import MessageList from "@/kit/components/MessageList.vue";
import { t } from "@/kit/language";
import AppFooter from "@/site/AppFooter.vue";
import AppHeader from "@/site/AppHeader.vue";
import FailedPage from "@/site/FailedPage.vue";
import KeyboardShortcuts from "@/site/KeyboardShortcuts.vue";
import { useDevice } from "@/site/device";
import TabBar from "@/site/TabBar.vue";
import { useCacheUpkeep } from "@/site/queryCache";
import { pageOf } from "@/router";
import { onSignOut, userId } from "@/users/session";

const route = useRoute();
const router = useRouter();
const isLeaving = ref(false);
const hasFailed = ref(false);
const resets = ref(0);

router.beforeEach(() => void (isLeaving.value = true));
router.afterEach(() => void (isLeaving.value = hasFailed.value = false));
router.onError(() => void (isLeaving.value = false));

useDevice();
useCacheUpkeep();
// These are for everybody, but show more to their owner: a draft, hidden likes.
onSignOut(() => {
  if (route.name === "event" || (route.name === "user" && !route.query.receipt)) resets.value += 1;
});

// A page that cannot be made or drawn says so; built, the app has numbers for where that was.
onErrorCaptured((error, _page, where) => {
  if (!/^setup|^render|runtime-[01]$/.test(where)) return true;
  reportError(error);
  hasFailed.value = true;
  return false;
});
</script>

<template>
  <a href="#content" class="button main skip">{{ t("skip") }}</a>
  <AppHeader />
  <main id="content" tabindex="-1" :class="{ leaving: isLeaving }">
    <FailedPage v-if="hasFailed" @retry="router.go(0)" />
    <DeferredContent v-else>
      <RouterView v-slot="{ Component }">
        <component
          :is="Component"
          v-if="userId || !route.meta.for"
          :key="route.meta.full ? route.name : `${resets}${pageOf(route)}`"
        />
      </RouterView>
    </DeferredContent>
  </main>
  <AppFooter v-if="!route.meta.full" />
  <TabBar />
  <KeyboardShortcuts />
  <MessageList />
  <LiveRegion />
</template>

<style scoped>
main {
  min-block-size: calc(100dvh - var(--header) - var(--bar));
  outline: none;
}

/* It begins out of sight, so that nobody sees it move while a page comes. */
main:has(+ footer) {
  min-block-size: calc(100dvh - var(--header));
}

/* On a slow line the next page takes a while: the click has to be seen. */
.leaving {
  opacity: 0.5;
  transition: opacity 200ms 250ms;
}

.skip {
  position: fixed;
  inset-block-start: 0.5rem;
  inset-inline-start: 0.5rem;
  z-index: 10;
}

.skip:not(:focus) {
  transform: translateY(-200%);
}
</style>
