<script setup lang="ts">
/** One notification in words; it leads to what it is about. */
import { computed } from "vue";
import { useEvent } from "@/events/queries";
import AppIcon, { type Icon } from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { ago, moment } from "@/kit/time";
import type { Kind, Notification } from "@/notifications/queries";
import { filled, wording } from "@/notifications/wording";
import UserAvatar from "@/users/UserAvatar.vue";
import { useUser } from "@/users/queries";

const { told } = defineProps<{ told: Notification }>();

const ICONS: Partial<Record<Kind, Icon>> = {
  "event-cancelled": "cross",
  "order-confirmed": "ticket",
  "order-refunded": "ticket",
  "payment-failed": "ticket",
  "payment-disputed": "ticket",
  "tickets-sold": "chart",
  "tickets-refunded": "chart",
};
const about = computed(() => wording(told));
const person = useUser(() => (about.value.names.person ? "" : about.value.personId));
const event = useEvent(() => (about.value.names.event ? "" : about.value.eventId));

const isWaiting = computed(
  () => person.asyncStatus.value === "loading" || event.asyncStatus.value === "loading",
);
const avatar = computed(() => about.value.avatar || person.data.value?.profile.avatar);
const words = computed(() => {
  const name = person.data.value?.profile.name ?? t("notifications.somebody");
  const title = event.data.value?.title ?? t("notifications.anEvent");
  return t(about.value.key, filled(about.value, told.others ?? 0, name, title));
});
</script>

<template>
  <RouterLink :id="`told-${told.id}`" :to="about.to" :class="{ fresh: !told.read }">
    <UserAvatar v-if="avatar" :url="avatar" />
    <span v-else class="icon"><AppIcon :name="ICONS[told.type] ?? 'calendar'" /></span>
    <span>
      <span v-if="!told.read" class="unseen">{{ t("notifications.new") }}</span>
      <span :class="['words', { waiting: isWaiting }]">{{ words }}</span>
      <time class="quiet small" :datetime="told.createdAt" :title="moment(told.createdAt)">
        {{ ago(told.createdAt) }}
      </time>
    </span>
  </RouterLink>
</template>

<style scoped>
a {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr);
  gap: 0.85rem;
  align-items: center;
  padding: 0.75rem;
  border-radius: var(--radius);
  color: inherit;
  text-decoration: none;
}

a:hover {
  background: var(--raised);
}

.fresh {
  background: var(--raised);
  box-shadow: inset 3px 0 var(--accent);
}

.fresh .words {
  font-weight: 650;
}

.words,
time {
  display: block;
}

/* Its room is kept until all names are here. */
.waiting {
  visibility: hidden;
}

.icon {
  display: grid;
  place-content: center;
  inline-size: 44px;
  block-size: 44px;
  border-radius: 50%;
  background: var(--sunken);
  color: var(--accent);
}
</style>
