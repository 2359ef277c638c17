<script setup lang="ts">
/** The signed-in user's notifications. */
import { computed, onUnmounted, watch } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import NotificationItem from "@/notifications/NotificationItem.vue";
import { useNotifications, useMarkRead } from "@/notifications/queries";

// Notifications are marked as read once the user has had time to glance at the list.
const MARK_READ_DELAY_MS = 2_000;
const list = useNotifications();
const { read, invalidateList } = useMarkRead();
const items = computed(() => list.data.value?.pages.flatMap((page) => page.items) ?? []);
const newest = computed(() => items.value[0]?.number ?? 0);
const hasNew = computed(() => items.value.some((notification) => !notification.read));

function readAll(): void {
  read(newest.value);
  void invalidateList(true);
}

watch(
  [newest, hasNew],
  ([number, isNew], _previous, onCleanup) => {
    if (!isNew) return;
    const timer = setInterval(() => {
      if (document.hidden) return;
      clearInterval(timer);
      read(number);
    }, MARK_READ_DELAY_MS);
    onCleanup(() => clearInterval(timer));
  },
  { immediate: true },
);
onUnmounted(() => invalidateList(false));
</script>

<template>
  <div class="page narrow stack">
    <header class="row apart">
      <PageTitle :title="t('nav.notifications')" />
      <p class="row small">
        <button v-if="hasNew" type="button" class="button" @click="readAll">
          <AppIcon name="check" />{{ t("notifications.readAll") }}
        </button>
        <RouterLink
          :to="{ name: 'settings', params: { id: 'notifications' } }"
          class="button"
          :aria-label="t('notifications.preferences')"
        >
          <AppIcon name="settings" />
        </RouterLink>
      </p>
    </header>
    <QueryResult :query="list">
      <ul v-if="items.length" class="list">
        <li v-for="notification in items" :key="notification.id">
          <NotificationItem :notification="notification" />
        </li>
      </ul>
      <EmptyNotice v-else :text="t('notifications.empty')">
        <RouterLink :to="{ name: 'explore' }" class="button main">
          {{ t("nav.explore") }}
        </RouterLink>
      </EmptyNotice>
    </QueryResult>
    <LoadMoreButton :list="list" />
  </div>
</template>

<style scoped>
.list {
  display: grid;
  gap: var(--gap-small);
}
</style>
