<script setup lang="ts">
/** An event's attendee list, with search by name and CSV export. */
import { computed, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { useDebounced } from "@/api/debounce";
import { uniqueItems } from "@/api/pagination";
import FormField from "@/kit/components/FormField.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { searchKey, t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { useUndoCheckIn } from "@/ticketing/check-in/admission";
import { downloadDocument } from "@/ticketing/files";
import { typeName } from "@/ticketing/offers";
import AttendeeRefund from "@/ticketing/sales/AttendeeRefund.vue";
import { useAttendees, type Attendee } from "@/ticketing/sales/sales";
import { ticketStatusLabel } from "@/ticketing/ticketStatus";

/** `isSeller` is true for the event's creator, who may refund tickets. */
const { eventId, isSeller } = defineProps<{ eventId: string; isSeller: boolean }>();

const REFUNDABLE = new Set(["ACTIVE", "USED"]);

const attendees = useAttendees(eventId);
const searchText = ref("");
const attendeeToRefund = ref<Attendee>();
useFocusFallback(useTemplateRef("section"));
const loaded = computed(() => uniqueItems(attendees.data.value, ({ ticketId }) => ticketId));
const total = computed(() => attendees.data.value?.pages[0]?.totalItems ?? 0);
const { mutate: undoCheckIn } = useUndoCheckIn();
const name = useDebounced(searchText);
const searchResults = useAttendees(eventId, () => name.value);
const matches = computed(() => {
  if (name.value && searchResults.data.value)
    return searchResults.data.value.pages.flatMap((page) => page.items);
  // While offline or waiting for the server, search the attendees that are already loaded.
  const terms = searchKey(searchText.value).split(/\s+/);
  return loaded.value.filter((attendee) =>
    terms.every((term) => searchKey(attendee.attendeeName).includes(term)),
  );
});

function download(): Promise<void> {
  const request = ticketing.GET("/events/{event_id}/attendees/csv", {
    params: { path: { event_id: eventId } },
    parseAs: "blob",
  });
  return downloadDocument(body(request), "guests.csv");
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('ticketing.guests')">
    <header class="row apart">
      <h2>{{ t("ticketing.guests") }}</h2>
      <button v-if="total" type="button" class="button" @click="download">
        {{ t("ticketing.csv") }}
      </button>
    </header>
    <QueryResult :query="attendees">
      <p v-if="!total" class="quiet">{{ t("ticketing.noGuests") }}</p>
      <template v-else>
        <FormField v-slot="{ bind }" :label="t('ticketing.findGuest')">
          <input
            v-model="searchText"
            v-bind="bind"
            type="search"
            maxlength="200"
            autocomplete="off"
          />
        </FormField>
        <p class="quiet small" role="status">
          {{ t("ticketing.guestCount", { found: matches.length, total }) }}
        </p>
        <ul class="guests">
          <li v-for="attendee in matches" :key="attendee.ticketId" class="row apart">
            <span class="text">
              <span class="strong">{{ attendee.attendeeName }}</span>
              <span class="quiet small line">
                {{ typeName(attendee.type) }}
                <template v-if="attendee.usedAt">
                  · {{ t("ticketing.inSince", { moment: formatDateTime(attendee.usedAt) }) }}
                </template>
                <template v-else-if="ticketStatusLabel(attendee)"
                  >· {{ ticketStatusLabel(attendee) }}</template
                >
              </span>
            </span>
            <button
              v-if="attendee.status.value === 'USED'"
              type="button"
              class="button plain"
              @click="undoCheckIn(attendee.ticketId)"
            >
              {{ t("ticketing.undoCheckIn")
              }}<span class="unseen"> {{ attendee.attendeeName }}</span>
            </button>
            <button
              v-if="isSeller && REFUNDABLE.has(attendee.status.value)"
              type="button"
              class="button plain"
              @click="attendeeToRefund = attendee"
            >
              {{ t("ticketing.refund") }}<span class="unseen"> {{ attendee.attendeeName }}</span>
            </button>
          </li>
        </ul>
        <QueryResult v-if="name" :query="searchResults"
          ><LoadMoreButton :list="searchResults"
        /></QueryResult>
        <LoadMoreButton v-else :list="attendees" />
        <AttendeeRefund v-model="attendeeToRefund" />
      </template>
    </QueryResult>
  </section>
</template>

<style scoped>
.line {
  display: block;
}

.text {
  min-inline-size: 0;
  overflow-wrap: anywhere;
}

li {
  flex-wrap: nowrap;
  padding-block: 0.6rem;
  border-block-end: 1px solid var(--line);
}
</style>
