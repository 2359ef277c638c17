<script setup lang="ts">
/** The parties of each zone, for the staff who seat them. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import type { EventTimes } from "@/kit/time";
import { useZones, type Zone } from "@/ticketing/tables/zones";
import { doorKey, eventParams, useRefresh } from "@/workspace/door/queries";
import BookingRow from "@/workspace/tables/BookingRow.vue";

const { event } = defineProps<{ event: EventTimes & { eventId: string } }>();

const PAGE_SIZE = 100;
const zones = useZones(() => event.eventId);
// The list is not polled, because each row counts towards the hourly limit on personal data.
const list = useInfiniteQuery({
  key: doorKey(event.eventId, "tables"),
  query: ({ pageParam }) => {
    const query = { limit: PAGE_SIZE, cursor: pageParam || undefined };
    const params = { ...eventParams(event.eventId), query };
    return body(ticketing.GET("/events/{event_id}/table-bookings", { params }));
  },
  initialPageParam: "",
  getNextPageParam: (page) => page.nextCursor ?? null,
  staleTime: 0,
});
const parties = computed(() => uniqueItems(list.data.value, ({ orderId }) => orderId));
const refresh = useRefresh();
useFocusFallback(useTemplateRef("section"));

function partiesOf({ id }: Zone) {
  return parties.value.filter(({ booking }) => booking.zoneId === id);
}

function freeTables(zone: Zone, ownId: string): Zone["tables"] {
  const seated = partiesOf(zone).filter(({ booking }) => !booking.isEnded);
  const own = seated.find(({ orderId }) => orderId === ownId)?.booking.tableName;
  const taken = seated.map(({ booking }) => booking.tableName);
  return zone.tables.filter(({ name }) => name === own || !taken.includes(name));
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('tables.title')">
    <QueryResult v-slot="{ data }" :query="zones">
      <p v-if="!data.length" class="quiet">{{ t("tables.setUpHint") }}</p>
      <QueryResult v-else :query="list">
        <p>
          <button type="button" class="button" @click="refresh">{{ t("tables.refresh") }}</button>
        </p>
        <fieldset v-for="zone in data" :key="zone.id" class="stack small">
          <legend>{{ zone.name }}</legend>
          <p class="quiet small">
            {{ t("tables.booked", { count: zone.bookedTables, total: zone.tables.length }) }}
          </p>
          <ul>
            <BookingRow
              v-for="party in partiesOf(zone)"
              :key="party.orderId"
              :event="event"
              :party="party"
              :free-tables="freeTables(zone, party.orderId)"
            />
          </ul>
        </fieldset>
        <LoadMoreButton :list="list" />
      </QueryResult>
    </QueryResult>
  </section>
</template>
