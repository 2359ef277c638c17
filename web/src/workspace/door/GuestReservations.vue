<script setup lang="ts">
/** The tickets of each type that are set aside for guests. */
import { useQuery } from "@pinia/colada";
import { computed, ref } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import { typeName } from "@/ticketing/offers";
import { useTicketTypes } from "@/ticketing/queries";
import { doorKey, eventParams } from "@/workspace/door/queries";
import ReservationForm from "@/workspace/door/ReservationForm.vue";

const { eventId } = defineProps<{ eventId: string }>();

const params = eventParams(eventId);
const query = useQuery({
  key: doorKey(eventId, "reservations"),
  query: () => body(ticketing.GET("/events/{event_id}/guest-reservations", { params })),
  staleTime: 0,
});
const typesQuery = useTicketTypes(() => eventId);
const types = computed(() => typesQuery.data.value ?? []);
const isOpen = ref(false);
const isSuspended = useIsOrganizerSuspended();

function nameOf(typeId: string): string {
  return typeName(types.value.find(({ id }) => id === typeId)?.type ?? "");
}
</script>

<template>
  <QueryResult v-if="types.length" v-slot="{ data: { items } }" :query="query">
    <section v-if="items.length || can('edit-events')" class="panel row apart">
      <div class="details stack small">
        <h2>{{ t("reservations.title") }}</h2>
        <p v-if="!items.length" class="quiet">{{ t("reservations.empty") }}</p>
        <p v-for="{ ticketTypeId, size, remaining } in items" :key="ticketTypeId">
          {{ t("reservations.left", { name: nameOf(ticketTypeId), remaining, size }) }}
        </p>
      </div>
      <button
        v-if="can('edit-events')"
        type="button"
        class="button"
        :disabled="isSuspended"
        @click="isOpen = true"
      >
        {{ t("reservations.reserve") }}
      </button>
      <ModalDialog v-model="isOpen" :title="t('reservations.title')">
        <ReservationForm
          :event-id="eventId"
          :types="types"
          :reservations="items"
          @saved="isOpen = false"
        />
      </ModalDialog>
    </section>
  </QueryResult>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

.details {
  flex: 1 1 14rem;
  overflow-wrap: anywhere;
}
</style>
