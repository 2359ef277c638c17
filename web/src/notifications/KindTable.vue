<script setup lang="ts">
/** For each kind of notification, by which ways it comes. */
import { computed } from "vue";
import { t } from "@/kit/language";
import type { Kind, Preferences, PreferencesChange } from "@/notifications/queries";
import { isOrganization } from "@/users/session";

const { preferences } = defineProps<{ preferences: Preferences }>();
const emit = defineEmits<{ change: [change: PreferencesChange] }>();

const WAYS = ["app", "mail", "push"] as const;
type Way = (typeof WAYS)[number];
const LISTS = { app: "muted", mail: "mailed", push: "pushed" } as const;
/** What only happens to those who make events. */
const OF_MAKERS: Kind[] = [
  "like",
  "review",
  "tickets-sold",
  "tickets-refunded",
  "collaboration-invited",
];
const ALWAYS_EMAILED: string[] = [
  "order-confirmed",
  "order-refunded",
  "payment-failed",
  "refund-failed",
];
const KINDS: Kind[] = [
  "reminder",
  "event-changed",
  "event-cancelled",
  "order-confirmed",
  "order-refunded",
  "payment-failed",
  "refund-failed",
  "payment-disputed",
  "new_event",
  "friend-goes",
  "follow",
  "follow-suggestion",
  "review-answered",
];

const kinds = computed(() => [
  "message" as const,
  ...(isOrganization.value ? OF_MAKERS : []),
  ...KINDS,
]);

function comes(kind: Kind | "message", way: Way): boolean {
  if (way === "mail" && ALWAYS_EMAILED.includes(kind)) return true;
  if (kind === "message") return way === "app" || preferences.pushed.includes(kind);
  if (preferences.muted.includes(kind)) return false;
  return way === "app" || preferences[LISTS[way]].includes(kind);
}

/** Tells whether a way is open: messages are in no mail, and what is muted comes by none. */
function isFixed(kind: Kind | "message", way: Way): boolean {
  if (way === "mail" && ALWAYS_EMAILED.includes(kind)) return true;
  if (kind === "message") return way !== "push";
  return way !== "app" && preferences.muted.includes(kind);
}

function toggle(kind: Kind | "message", way: Way): void {
  const list = LISTS[way];
  const added = preferences[list].some((one) => one === kind) ? [] : [kind];
  emit("change", (current) => ({
    [list]: [...current[list].filter((one) => one !== kind), ...added],
  }));
}
</script>

<template>
  <table>
    <thead>
      <tr>
        <th scope="col">{{ t("notifications.what") }}</th>
        <th v-for="way in WAYS" :key="way" scope="col" class="way">
          {{ t(`notifications.by.${way}`) }}
        </th>
      </tr>
    </thead>
    <tbody>
      <tr v-for="kind in kinds" :key="kind">
        <th scope="row">{{ t(`notifications.kind.${kind}`) }}</th>
        <td v-for="way in WAYS" :key="way" class="way">
          <input
            v-if="kind !== 'message' || way !== 'mail'"
            type="checkbox"
            :checked="comes(kind, way)"
            :disabled="isFixed(kind, way)"
            :aria-label="`${t(`notifications.kind.${kind}`)}: ${t(`notifications.by.${way}`)}`"
            @change="toggle(kind, way)"
          />
        </td>
      </tr>
    </tbody>
  </table>
  <p class="quiet small">{{ t("notifications.alwaysEmailed") }}</p>
</template>

<style scoped>
th,
td {
  padding-inline: 0.25rem;
}

tbody th {
  font-weight: 400;
}

.way {
  inline-size: 3.5rem;
  font-size: var(--step--1);
  text-align: center;
  white-space: nowrap;
}
</style>
