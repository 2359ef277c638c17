<script setup lang="ts">
/** The events that a member likes or has attended, subject to their privacy settings. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventGrid from "@/events/EventGrid.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useMemberEvents, type Kind } from "@/users/profile/memberEvents";
import { userId } from "@/users/session";

const { id, of, title } = defineProps<{ id: string; of: Kind; title: string }>();

const list = useMemberEvents(of, () => id);
const events = computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId));
const hidden = computed(() => list.data.value?.pages[0]?.hidden ?? 0);
</script>

<template>
  <section class="stack" :aria-label="title">
    <h2>{{ title }}</h2>
    <QueryResult :query="list">
      <template #waiting><CardSkeletons :count="4" /></template>
      <template #default>
        <EventGrid v-if="events.length" :events="events" />
        <EmptyNotice v-else :text="t(hidden ? 'users.hidden' : 'users.noActivity')">
          <RouterLink v-if="id === userId" :to="{ name: 'explore' }" class="button main">
            {{ t("nav.explore") }}
          </RouterLink>
        </EmptyNotice>
      </template>
    </QueryResult>
    <LoadMoreButton :list="list" :shrinks="id === userId && of === 'likes'" />
  </section>
</template>
