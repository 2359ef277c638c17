<script setup lang="ts">
/** The tabs of one event's door. The selected tab is stored in the URL as `?tab=NAME`. */
import { computed } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { mayOpen } from "@/teams/access";
import { can } from "@/teams/acting";
import BarredPeople from "@/workspace/barred/BarredPeople.vue";
import BoxOffice from "@/workspace/box-office/BoxOffice.vue";
import DeviceList from "@/workspace/door/DeviceList.vue";
import GuestHosts from "@/workspace/door/GuestHosts.vue";
import GuestList from "@/workspace/door/GuestList.vue";
import GuestReservations from "@/workspace/door/GuestReservations.vue";
import LiveView from "@/workspace/door/LiveView.vue";
import OutsideTickets from "@/workspace/door/OutsideTickets.vue";
import OverrideList from "@/workspace/door/OverrideList.vue";
import { useDoorRules } from "@/workspace/door/queries";
import RulesForm from "@/workspace/door/RulesForm.vue";
import { useQueryParameter, type OrganizedEvent } from "@/workspace/eventFilter";
import BookingList from "@/workspace/tables/BookingList.vue";

const { event } = defineProps<{ event: OrganizedEvent }>();

const TABS = [
  "live",
  "guests",
  "complimentary-tickets",
  "tables",
  "outside-tickets",
  "box-office",
  "devices",
  "overrides",
  "barred",
  "rules",
] as const;

const rules = useDoorRules(event.eventId);
const requestedTab = useQueryParameter("tab");
const scope = computed(() => ({ eventId: event.eventId, timeZone: event.timeZone ?? "UTC" }));
// Guests use the ticket stock and the rules can end the sale, so both belong to the creator.
function isAllowed(name: (typeof TABS)[number]): boolean {
  if (name === "tables" || name === "box-office") return event.isCreator;
  if (name === "complimentary-tickets" || name === "outside-tickets")
    return event.isCreator && can("edit-events");
  return (name !== "guests" && name !== "rules") || event.isCreator;
}
const tabs = computed(() => TABS.filter(isAllowed));
const tab = computed(() => tabs.value.find((name) => name === requestedTab.value) ?? "live");
</script>

<template>
  <div class="row small" role="group" :aria-label="t('door.title')">
    <button
      v-for="name in tabs"
      :key="name"
      type="button"
      class="chip"
      :aria-pressed="name === tab"
      @click="requestedTab = name"
    >
      {{ t(`door.tab.${name}`) }}
    </button>
    <RouterLink
      v-if="event.isCreator && mayOpen('nightReport', event.eventId)"
      :to="{ name: 'nightReport', params: { id: event.eventId } }"
      class="chip"
      >{{ t("nightReport.title") }}</RouterLink
    >
  </div>
  <template v-if="tab === 'guests' || tab === 'complimentary-tickets'">
    <GuestReservations :event-id="event.eventId" />
    <GuestHosts v-if="tab === 'guests'" :event-id="event.eventId" />
    <GuestList :key="tab" v-bind="scope" :kind="tab" />
  </template>
  <BookingList v-else-if="tab === 'tables'" :event="event" />
  <BarredPeople
    v-else-if="tab === 'barred'"
    :event-id="event.eventId"
    :is-creator="event.isCreator"
  />
  <OutsideTickets v-else-if="tab === 'outside-tickets'" v-bind="scope" />
  <BoxOffice v-else-if="tab === 'box-office'" v-bind="scope" :starts-at="event.date" />
  <OverrideList v-else-if="tab === 'overrides'" v-bind="scope" />
  <QueryResult v-else v-slot="{ data }" :query="rules">
    <LiveView v-if="tab === 'live'" v-bind="scope" :rules="data" />
    <DeviceList
      v-else-if="tab === 'devices'"
      v-bind="scope"
      :rules="data"
      :is-creator="event.isCreator"
    />
    <RulesForm v-else v-bind="scope" :rules="data" />
  </QueryResult>
</template>
