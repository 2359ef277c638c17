<script setup lang="ts">
/** One notification, as a link to the related event, user or order. */
import { computed } from "vue";
import { useEvent } from "@/events/queries";
import AppIcon, { type Icon } from "@/kit/components/AppIcon.vue";
import { locale, t } from "@/kit/language";
import { formatRelativeTime, formatDateTime } from "@/kit/time";
import { messageValues, notificationContent } from "@/notifications/content";
import type { Kind, Notification } from "@/notifications/queries";
import { useUser } from "@/users/queries";
import UserAvatar from "@/users/UserAvatar.vue";

const { notification } = defineProps<{ notification: Notification }>();

const ICONS: Partial<Record<Kind, Icon>> = {
  "event-cancelled": "cross",
  "organizer-message": "chat",
  "order-confirmed": "ticket",
  "order-refunded": "ticket",
  "payment-failed": "ticket",
  "payment-disputed": "ticket",
  "waiting-list-offer": "ticket",
  "waiting-list-updated": "ticket",
  "resale-updated": "ticket",
  "ticket-received": "ticket",
  "received-ticket-reissued": "ticket",
  "received-ticket-revoked": "ticket",
  "transfer-accepted": "ticket",
  "transfer-expired": "ticket",
  "tickets-sold": "chart",
  "tickets-refunded": "chart",
};
const content = computed(() => notificationContent(notification));
const person = useUser(() => (content.value.names.person ? "" : content.value.personId));
const event = useEvent(() => (content.value.names.event ? "" : content.value.eventId));

const isLoading = computed(
  () => person.asyncStatus.value === "loading" || event.asyncStatus.value === "loading",
);
const avatar = computed(() => content.value.avatar || person.data.value?.profile.avatar);
const text = computed(() => {
  const name = person.data.value?.profile.name ?? t("notifications.unknownUser");
  const title = event.data.value?.title ?? t("notifications.unknownEvent");
  return t(content.value.key, messageValues(content.value, notification.others ?? 0, name, title));
});
const reason = computed(() => {
  const names = content.value.artistNames;
  return names && t("reason.followed", { name: new Intl.ListFormat(locale.value).format(names) });
});
</script>

<template>
  <RouterLink
    :id="`told-${notification.id}`"
    :to="content.to"
    :class="{ fresh: !notification.read }"
  >
    <UserAvatar v-if="avatar" :url="avatar" />
    <span v-else class="icon"><AppIcon :name="ICONS[notification.type] ?? 'calendar'" /></span>
    <span>
      <span v-if="!notification.read" class="unseen">{{ t("notifications.new") }}</span>
      <span :class="['words', { waiting: isLoading }]">{{ text }}</span>
      <span v-if="reason" class="reason small">{{ reason }}</span>
      <span v-if="notification.type === 'organizer-message'" class="message" dir="auto">
        <strong>{{ notification.metadata.subject }}</strong>
        <span>{{ notification.metadata.text }}</span>
      </span>
      <time
        class="quiet small"
        :datetime="notification.createdAt"
        :title="formatDateTime(notification.createdAt)"
      >
        {{ formatRelativeTime(notification.createdAt) }}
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
.reason,
time {
  display: block;
}

.message {
  display: grid;
  margin-block: 0.5rem;
  padding-inline-start: 0.75rem;
  border-inline-start: 2px solid var(--line);
  overflow-wrap: anywhere;
  white-space: pre-line;
}

/* Reserve the text's space until the user and event names have loaded. */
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
