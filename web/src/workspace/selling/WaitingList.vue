<script setup lang="ts">
/** An event's waiting list: the demand for each ticket type, and the entries in order of joining. */
import { computed, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { can } from "@/teams/acting";
import { typeName } from "@/ticketing/offers";
import { formatCount } from "@/workspace/reports/numbers";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import { useChange, useWaitingList } from "@/workspace/selling/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { eventId } = defineProps<{ eventId: string }>();

const COUNTS = ["waitingEntries", "waitingTickets", "offeredTickets", "listedTickets"] as const;

const list = useWaitingList(eventId);
const entries = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const typesInDemand = computed(() =>
  list.data.value?.pages[0]?.types.filter((type) => COUNTS.some((count) => type[count])),
);
const section = useTemplateRef("section");
const change = useChange();

async function remove(entryId: string): Promise<void> {
  const params = { path: { event_id: eventId, entry_id: entryId } };
  const request = () =>
    body(ticketing.DELETE("/events/{event_id}/waiting-list/{entry_id}", { params }));
  if (await change(request, t("selling.waiting.removed"))) section.value?.focus();
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('selling.tab.waiting-list')">
    <QueryResult :query="list">
      <p class="quiet">
        {{ t(entries.length ? "selling.waiting.hint" : "selling.waiting.empty") }}
      </p>
      <div v-for="type in typesInDemand" :key="type.id" class="panel stack small">
        <h2>{{ typeName(type.type) }}</h2>
        <dl>
          <div v-for="count in COUNTS" :key="count">
            <dt class="quiet">{{ t(`selling.waiting.${count}`) }}</dt>
            <dd class="strong number">{{ formatCount(type[count]) }}</dd>
          </div>
        </dl>
      </div>
      <ol v-if="entries.length" class="entries">
        <li v-for="entry in entries" :key="entry.id" class="row apart">
          <div class="details">
            <p>
              <bdi class="strong">{{
                entry.isGuestBuyer ? t("waitingList.guest") : entry.name || entry.username
              }}</bdi>
              <span v-if="entry.name && entry.name !== entry.username" class="quiet small">
                · {{ entry.username }}</span
              >
            </p>
            <p class="quiet small">{{ entry.quantity }} × {{ typeName(entry.type) }}</p>
            <StatusBadge v-if="entry.status === 'offered' && entry.offerExpiresAt" tone="good">
              {{ t("selling.waiting.offered", { moment: formatDateTime(entry.offerExpiresAt) }) }}
            </StatusBadge>
            <StatusBadge v-else tone="neutral">
              {{ t("selling.waiting.since", { moment: formatDateTime(entry.joinedAt) }) }}
            </StatusBadge>
          </div>
          <ConfirmButton
            v-if="can('edit-events')"
            :label="t('door.remove')"
            :subject="entry.isGuestBuyer ? t('waitingList.guest') : entry.name || entry.username"
            :warning="t('selling.waiting.removeWarning')"
            @confirm="remove(entry.id)"
          />
        </li>
      </ol>
      <LoadMoreButton :list="list" shrinks />
    </QueryResult>
  </section>
</template>

<style scoped>
h2,
dd {
  font-size: var(--step-1);
}

dl {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 8rem), 1fr));
  gap: var(--gap-small) var(--gap);
}

li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.details {
  flex: 1 1 8rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}
</style>
