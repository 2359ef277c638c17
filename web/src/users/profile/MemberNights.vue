<script setup lang="ts">
/** Events that a member likes or was at, as far as they show it. */
import { computed } from "vue";
import { itemsOf } from "@/api/pages";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventGrid from "@/events/EventGrid.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";
import { useNights, type Kind } from "@/users/profile/nights";
import { userId } from "@/users/session";

const { id, of, title } = defineProps<{ id: string; of: Kind; title: string }>();

const found = useNights(of, () => id);
const events = computed(() => itemsOf(found.data.value, ({ eventId }) => eventId));
const hidden = computed(() => found.data.value?.pages[0]?.hidden ?? 0);
</script>

<template>
  <section class="stack" :aria-label="title">
    <h2>{{ title }}</h2>
    <LoadedData :query="found">
      <template #waiting><CardSkeletons :count="4" /></template>
      <template #default>
        <EventGrid v-if="events.length" :events="events" />
        <EmptyNotice v-else :text="t(hidden ? 'users.hidden' : 'users.noNights')">
          <RouterLink v-if="id === userId" :to="{ name: 'explore' }" class="button main">
            {{ t("nav.explore") }}
          </RouterLink>
        </EmptyNotice>
      </template>
    </LoadedData>
    <MoreButton :list="found" :shrinks="id === userId && of === 'likes'" />
  </section>
</template>
