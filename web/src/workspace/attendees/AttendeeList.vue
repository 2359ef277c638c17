<script setup lang="ts">
/** An event's attendee list, with search by name or order number, and CSV export. */
import { computed, ref, useTemplateRef } from "vue";
import { ticketing } from "@/api/client";
import { useDebounced } from "@/api/debounce";
import { uniqueItems } from "@/api/pagination";
import FormField from "@/kit/components/FormField.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { searchKey, t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { openLink, PREFER_LINK } from "@/site/downloads";
import { useAttendees, useSalesUpdates, type Attendee } from "@/ticketing/sales/sales";
import AttendeeRefund from "@/workspace/attendees/AttendeeRefund.vue";
import AttendeeRow from "@/workspace/attendees/AttendeeRow.vue";

/** `isSeller` is true for the event's creator, who may refund tickets. */
const { eventId, isSeller } = defineProps<{ eventId: string; isSeller: boolean }>();

useSalesUpdates(eventId);

const isSuspended = useIsOrganizerSuspended();
const attendees = useAttendees(eventId);
const searchText = ref("");
const attendeeToRefund = ref<Attendee>();
useFocusFallback(useTemplateRef("section"));
const loaded = computed(() => uniqueItems(attendees.data.value, ({ ticketId }) => ticketId));
const total = computed(() => attendees.data.value?.pages[0]?.totalItems ?? 0);
const name = useDebounced(searchText);
const searchResults = useAttendees(eventId, () => name.value);
const matches = computed(() => {
  if (name.value && searchResults.data.value)
    return searchResults.data.value.pages.flatMap((page) => page.items);
  // While offline or waiting for the server, search the attendees that are already loaded.
  const terms = searchKey(searchText.value).split(/\s+/);
  return loaded.value.filter((attendee) =>
    terms.every((term) =>
      searchKey(`${attendee.attendeeName} ${attendee.orderNumber}`).includes(term),
    ),
  );
});

function download(): Promise<boolean> {
  const request = ticketing.GET("/events/{event_id}/attendees/csv", {
    params: { path: { event_id: eventId } },
    headers: PREFER_LINK,
  });
  return openLink(request);
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('ticketing.attendees')">
    <QueryResult :query="attendees">
      <p v-if="!total" class="quiet">{{ t("ticketing.noAttendees") }}</p>
      <template v-else>
        <FormField v-slot="{ bind }" :label="t('ticketing.searchAttendees')">
          <input
            v-model="searchText"
            v-bind="bind"
            type="search"
            maxlength="200"
            autocomplete="off"
            :placeholder="t('orders.searchHint')"
          />
        </FormField>
        <div class="row apart small">
          <p class="quiet" role="status">
            {{ t("ticketing.attendeeCount", { found: matches.length, total }) }}
          </p>
          <div class="row small">
            <button v-if="isSeller && !isSuspended" type="button" class="button" @click="download">
              {{ t("ticketing.csv") }}
            </button>
            <RouterLink
              :to="{ name: 'verify', params: { id: 'next' }, query: { event: eventId } }"
              class="button main"
            >
              {{ t("ticketing.scanTickets") }}
            </RouterLink>
          </div>
        </div>
        <ul class="attendees">
          <AttendeeRow
            v-for="attendee in matches"
            :key="attendee.ticketId"
            :attendee="attendee"
            :event-id="eventId"
            :is-seller="isSeller"
            @refund="attendeeToRefund = attendee"
          />
        </ul>
        <QueryResult v-if="name" :query="searchResults"
          ><LoadMoreButton :list="searchResults"
        /></QueryResult>
        <LoadMoreButton v-else :list="attendees" />
        <AttendeeRefund v-model="attendeeToRefund" :event-id="eventId" />
      </template>
    </QueryResult>
  </section>
</template>
