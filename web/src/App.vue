<script setup lang="ts">
import { defineAsyncComponent, onErrorCaptured, ref } from "vue";
import { useRoute, useRouter } from "vue-router";
import DeferredContent from "@/kit/components/DeferredContent.vue";
import LiveRegion from "@/kit/components/LiveRegion.vue";
import ToastList from "@/kit/components/ToastList.vue";
import { t } from "@/kit/language";
import AccountBanner from "@/moderation/AccountBanner.vue";
import { useNotificationToasts } from "@/notifications/toasts";
import { pathWithoutLanguage } from "@/router";
import AppFooter from "@/site/AppFooter.vue";
import AppHeader from "@/site/AppHeader.vue";
import ErrorPage from "@/site/ErrorPage.vue";
import KeyboardShortcuts from "@/site/KeyboardShortcuts.vue";
import { useOfflineSupport } from "@/site/offline";
import { useCacheInvalidation } from "@/site/queryCache";
import TabBar from "@/site/TabBar.vue";
import { acting } from "@/teams/acting";
import TeamBar from "@/teams/TeamBar.vue";
import { useAutomaticClaim } from "@/ticketing/guest-checkout/claims";
import { onSignOut, userId } from "@/users/session";
import { openChallenge } from "@/users/stepUp";

const StepUpDialog = defineAsyncComponent(() => import("@/users/security/StepUpDialog.vue"));

const route = useRoute();
const router = useRouter();
const isNavigating = ref(false);
const hasFailed = ref(false);
const resets = ref(0);

router.beforeEach(() => void (isNavigating.value = true));
router.afterEach(() => void (isNavigating.value = hasFailed.value = false));
router.onError(() => void (isNavigating.value = false));

useOfflineSupport();
useCacheInvalidation();
useAutomaticClaim();
useNotificationToasts();
// Remount public pages that may show private data to their owner, such as a draft or hidden likes.
onSignOut(() => {
  if (route.name === "event" || (route.name === "user" && !route.query.receipt)) resets.value += 1;
});

// Show the error page for setup and render errors, which production builds report as codes 0 and 1.
onErrorCaptured((error, _page, errorSource) => {
  if (!/^setup|^render|runtime-[01]$/.test(errorSource)) return true;
  reportError(error);
  hasFailed.value = true;
  return false;
});
</script>

<template>
  <a href="#content" class="button main skip">{{ t("skip") }}</a>
  <AppHeader v-if="!route.meta.bare" />
  <AccountBanner v-if="userId && !route.meta.bare" />
  <main id="content" tabindex="-1" :class="{ leaving: isNavigating }">
    <TeamBar v-if="acting" :membership="acting" />
    <ErrorPage v-if="hasFailed" @retry="router.go(0)" />
    <DeferredContent v-else>
      <RouterView v-slot="{ Component }">
        <component
          :is="Component"
          v-if="userId || !route.meta.for"
          :key="route.meta.full ? route.name : `${resets}${pathWithoutLanguage(route)}`"
        />
      </RouterView>
    </DeferredContent>
  </main>
  <DeferredContent>
    <AppFooter v-if="!route.meta.full" />
    <TabBar v-if="!route.meta.bare" />
  </DeferredContent>
  <StepUpDialog v-if="openChallenge" :key="openChallenge.type" v-bind="openChallenge" />
  <KeyboardShortcuts />
  <ToastList />
  <LiveRegion />
</template>

<style scoped>
main {
  min-block-size: calc(100dvh - var(--header) - var(--bar));
  outline: none;
}

/* Keep the footer below the fold, so that it does not visibly shift while a page loads. */
main:has(+ footer) {
  min-block-size: calc(100dvh - var(--header));
}

/* Dim the page during a slow navigation to acknowledge the click. */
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
