<script setup lang="ts">
/** The tabs of one event's selling tools. The selected tab is stored in the URL as `?tab=NAME`. */
import { computed } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import { useSaleTerms, useTicketTypes } from "@/ticketing/queries";
import { useSalesUpdates } from "@/ticketing/sales/sales";
import GuestReservations from "@/workspace/door/GuestReservations.vue";
import { useQueryParameter, type OrganizedEvent } from "@/workspace/eventFilter";
import QuestionList from "@/workspace/questions/QuestionList.vue";
import AddOnList from "@/workspace/selling/add-ons/AddOnList.vue";
import CodeList from "@/workspace/selling/codes/CodeList.vue";
import PromoterList from "@/workspace/selling/promoters/PromoterList.vue";
import SaleSettings from "@/workspace/selling/SaleSettings.vue";
import { allowedTabs } from "@/workspace/selling/tabs";
import WaitingList from "@/workspace/selling/WaitingList.vue";
import ZoneList from "@/workspace/tables/ZoneList.vue";

const { event } = defineProps<{ event: Pick<OrganizedEvent, "eventId" | "timeZone"> }>();

const requestedTab = useQueryParameter("tab");
const tabs = computed(() => allowedTabs());
const tab = computed(() => tabs.value.find((name) => name === requestedTab.value) ?? tabs.value[0]);
const types = useTicketTypes(() => event.eventId);
const terms = useSaleTerms(() => event.eventId);
useSalesUpdates(event.eventId);
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <div class="row small" role="group" :aria-label="t('selling.title')">
    <button
      v-for="name in tabs"
      :key="name"
      type="button"
      class="chip"
      :aria-pressed="name === tab"
      @click="requestedTab = name"
    >
      {{ t(`selling.tab.${name}`) }}
    </button>
  </div>
  <QueryResult v-if="tab === 'codes'" v-slot="{ data }" :query="types">
    <CodeList :scope="event.eventId" :time-zone="event.timeZone ?? 'UTC'" :types="data" />
  </QueryResult>
  <QueryResult v-else-if="tab === 'tables'" v-slot="{ data }" :query="types">
    <ZoneList :event-id="event.eventId" :event-currency="data[0]?.currency" />
  </QueryResult>
  <QueryResult v-else-if="tab === 'add-ons'" v-slot="{ data }" :query="types">
    <AddOnList
      :event-id="event.eventId"
      :time-zone="event.timeZone ?? 'UTC'"
      :currency="data[0]?.currency"
    />
  </QueryResult>
  <PromoterList
    v-else-if="tab === 'promoters'"
    :scope="event.eventId"
    :event-currency="types.data.value?.[0]?.currency"
  />
  <p v-else-if="tab === 'waiting-list' && isSuspended" class="quiet">
    {{ t("moderation.error.account-suspended") }}
  </p>
  <WaitingList v-else-if="tab === 'waiting-list'" :event-id="event.eventId" />
  <QuestionList v-else-if="tab === 'questions'" :event-id="event.eventId" />
  <QueryResult v-else-if="tab === 'settings'" v-slot="{ data }" :query="terms">
    <fieldset :disabled="isSuspended">
      <SaleSettings
        :event-id="event.eventId"
        :capacity="data.capacity ?? null"
        :allows-transfers="data.allowsTransfers"
        :allows-resale="data.allowsResale !== false"
      />
    </fieldset>
    <GuestReservations v-if="can('manage-door')" :event-id="event.eventId" />
  </QueryResult>
</template>
