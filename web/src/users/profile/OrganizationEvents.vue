<script setup lang="ts">
/** What an organization has on, or had. */
import { computed } from "vue";
import { itemsOf } from "@/api/pages";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventGrid from "@/events/EventGrid.vue";
import { useSearch } from "@/events/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const { id, status, title } = defineProps<{
  id: string;
  status: "PUBLISHED" | "COMPLETED";
  title: string;
}>();

function useEvents(of: typeof status) {
  const list = useSearch(() => ({
    organizationId: id,
    status: [of],
    sortBy: "date",
    sortOrder: of === "PUBLISHED" ? "asc" : "desc",
    limit: 8,
  }));
  return {
    list,
    items: computed(() => itemsOf(list.data.value, ({ eventId }) => eventId)),
  };
}

const { list: found, items } = useEvents(status);
// A night is COMPLETED from its beginning on, but not past while it goes on.
const { items: begun } = useEvents("COMPLETED");
const events = computed(() => [
  ...begun.value.filter(({ ongoing }) => ongoing && status === "PUBLISHED"),
  ...items.value.filter(({ ongoing }) => !ongoing),
]);
</script>

<template>
  <section class="stack" :aria-label="title">
    <h2>{{ title }}</h2>
    <LoadedData :query="found">
      <template #waiting><CardSkeletons :count="4" /></template>
      <template #default>
        <EventGrid v-if="events.length" :events="events" />
        <EmptyNotice v-else :text="t('users.noEvents')">
          <RouterLink
            v-if="id === userId && status === 'PUBLISHED'"
            :to="{ name: 'newEvent' }"
            class="button main"
          >
            {{ t("nav.publish") }}
          </RouterLink>
        </EmptyNotice>
      </template>
    </LoadedData>
    <MoreButton :list="found" />
  </section>
</template>
