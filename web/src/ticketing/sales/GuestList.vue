<script setup lang="ts">
/** Who comes, to be searched by name, and as a file for a spreadsheet. */
import { computed, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { useDebounced } from "@/api/debounce";
import { itemsOf } from "@/api/pages";
import { useKeptFocus } from "@/kit/focus";
import FormField from "@/kit/components/FormField.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { searchKey, t } from "@/kit/language";
import { moment } from "@/kit/time";
import { save } from "@/ticketing/files";
import { typeName } from "@/ticketing/offers";
import GuestRefund from "@/ticketing/sales/GuestRefund.vue";
import { useGuests, type Guest } from "@/ticketing/sales/sales";
import { state } from "@/ticketing/states";
import { useUndoCheckIn } from "@/ticketing/door/admission";

/** `isSeller`: who made the event, and so pays back. */
const { eventId, isSeller } = defineProps<{ eventId: string; isSeller: boolean }>();

const REFUNDABLE = new Set(["ACTIVE", "USED"]);

const guests = useGuests(eventId);
const words = ref("");
const refunded = ref<Guest>();
useKeptFocus(useTemplateRef("section"));
const loaded = computed(() => itemsOf(guests.data.value, ({ ticketId }) => ticketId));
const total = computed(() => guests.data.value?.pages[0]?.totalItems ?? 0);
const { mutate: undoCheckIn } = useUndoCheckIn();
const name = useDebounced(words);
const named = useGuests(eventId, () => name.value);
const found = computed(() => {
  if (name.value && named.data.value) return named.data.value.pages.flatMap((page) => page.items);
  // Until the server responds, and at a door without a network, search the loaded guests.
  const parts = searchKey(words.value).split(/\s+/);
  return loaded.value.filter((guest) =>
    parts.every((part) => searchKey(guest.attendeeName).includes(part)),
  );
});

function download(): Promise<void> {
  const answer = ticketing.GET("/events/{event_id}/attendees/csv", {
    params: { path: { event_id: eventId } },
    parseAs: "blob",
  });
  return save(body(answer), "guests.csv");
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
    <LoadedData :query="guests">
      <p v-if="!total" class="quiet">{{ t("ticketing.noGuests") }}</p>
      <template v-else>
        <FormField v-slot="{ bind }" :label="t('ticketing.findGuest')">
          <input v-model="words" v-bind="bind" type="search" maxlength="200" autocomplete="off" />
        </FormField>
        <p class="quiet small" role="status">
          {{ t("ticketing.guestCount", { found: found.length, total }) }}
        </p>
        <ul class="guests">
          <li v-for="guest in found" :key="guest.ticketId" class="row apart">
            <span class="text">
              <span class="strong">{{ guest.attendeeName }}</span>
              <span class="quiet small line">
                {{ typeName(guest.type) }}
                <template v-if="guest.usedAt">
                  · {{ t("ticketing.inSince", { moment: moment(guest.usedAt) }) }}
                </template>
                <template v-else-if="state(guest)">· {{ state(guest) }}</template>
              </span>
            </span>
            <button
              v-if="guest.status.value === 'USED'"
              type="button"
              class="button plain"
              @click="undoCheckIn(guest.ticketId)"
            >
              {{ t("ticketing.undoCheckIn") }}<span class="unseen"> {{ guest.attendeeName }}</span>
            </button>
            <button
              v-if="isSeller && REFUNDABLE.has(guest.status.value)"
              type="button"
              class="button plain"
              @click="refunded = guest"
            >
              {{ t("ticketing.refund") }}<span class="unseen"> {{ guest.attendeeName }}</span>
            </button>
          </li>
        </ul>
        <LoadedData v-if="name" :query="named"><MoreButton :list="named" /></LoadedData>
        <MoreButton v-else :list="guests" />
        <GuestRefund v-model="refunded" />
      </template>
    </LoadedData>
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
