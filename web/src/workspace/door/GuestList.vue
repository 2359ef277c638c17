<script setup lang="ts">
/** An event's guest list or complimentary tickets, with the arrivals. */
import { useMutation } from "@pinia/colada";
import { computed, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { typeName } from "@/ticketing/offers";
import { errorText } from "@/workspace/door/errors";
import EventImport from "@/workspace/door/EventImport.vue";
import GuestForm from "@/workspace/door/GuestForm.vue";
import { useGuests, useRefresh, type Guest, type GuestKind } from "@/workspace/door/queries";
import { formatVenueTime } from "@/workspace/door/times";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { eventId, timeZone, kind } = defineProps<{
  eventId: string;
  timeZone: string;
  kind: GuestKind;
}>();

const list = useGuests(eventId, kind);
const guests = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const totals = computed(() => list.data.value?.pages[0]);
const isFormOpen = ref(false);
const isImporting = ref(false);
const guestToEdit = ref<Guest>();
const guestToRemove = ref<Guest>();
const removeLabel = computed(() => t(kind === "guests" ? "door.remove" : "door.revoke"));
useFocusFallback(useTemplateRef("section"));
const { mutate: remove } = useMutation({
  mutation: ({ id }: Guest) => {
    guestToRemove.value = undefined;
    const params = { path: { event_id: eventId, order_id: id } };
    return body(ticketing.DELETE(`/events/{event_id}/${kind}/{order_id}`, { params }));
  },
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: useRefresh(),
});
const isSuspended = useIsOrganizerSuspended();

function openForm(guest?: Guest): void {
  guestToEdit.value = guest;
  isFormOpen.value = true;
}

function describe({ type, email, validUntil, host, note }: Guest): string {
  const cutOff = validUntil && t("guests.until", { time: formatVenueTime(validUntil, timeZone) });
  return [typeName(type), email, cutOff, host && t("hosts.invitedBy", { name: host }), note]
    .filter(Boolean)
    .join(" · ");
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t(`door.tab.${kind}`)">
    <QueryResult :query="list">
      <div class="row apart">
        <p v-if="totals?.totalItems" class="strong">
          {{ t("guests.arrived", { arrived: totals.totalArrived, total: totals.totalQuantity }) }}
        </p>
        <p v-else class="quiet">{{ t(`guests.empty.${kind}`) }}</p>
        <div class="row small">
          <button
            v-if="kind === 'guests'"
            type="button"
            class="button"
            :disabled="isSuspended"
            @click="isImporting = true"
          >
            {{ t("guests.import") }}
          </button>
          <button type="button" class="button main" :disabled="isSuspended" @click="openForm()">
            {{ t(`guests.add.${kind}`) }}
          </button>
        </div>
      </div>
      <ul>
        <li v-for="guest in guests" :key="guest.id" class="row apart">
          <div class="details">
            <p class="strong">
              <bdi>{{ guest.name || t("guests.erased") }}</bdi>
              <template v-if="guest.quantity > 1"> +{{ guest.quantity - 1 }}</template>
            </p>
            <p class="quiet small">{{ describe(guest) }}</p>
            <StatusBadge :tone="guest.arrived ? 'good' : 'neutral'">
              {{ t("guests.arrived", { arrived: guest.arrived, total: guest.quantity }) }}
            </StatusBadge>
          </div>
          <div class="row small">
            <button
              v-if="guest.arrived < guest.quantity"
              type="button"
              class="button plain"
              :disabled="isSuspended"
              @click="guestToRemove = guest"
            >
              {{ removeLabel }} <span class="unseen">{{ guest.name }}</span>
            </button>
            <button
              v-if="kind === 'guests'"
              type="button"
              class="button"
              :disabled="isSuspended"
              @click="openForm(guest)"
            >
              {{ t("edit") }} <span class="unseen">{{ guest.name }}</span>
            </button>
          </div>
        </li>
      </ul>
      <LoadMoreButton :list="list" shrinks />
    </QueryResult>
    <ModalDialog v-model="isFormOpen" :title="guestToEdit?.name ?? t(`guests.add.${kind}`)">
      <GuestForm
        :event-id="eventId"
        :time-zone="timeZone"
        :kind="kind"
        :guest="guestToEdit"
        @saved="isFormOpen = false"
      />
    </ModalDialog>
    <ModalDialog v-model="isImporting" :title="t('guests.import')">
      <EventImport kind="guests" :event-id :time-zone />
    </ModalDialog>
    <ModalDialog
      :model-value="Boolean(guestToRemove)"
      :title="guestToRemove?.name ?? ''"
      @update:model-value="guestToRemove = undefined"
    >
      <p>{{ t(`guests.removeHint.${kind}`) }}</p>
      <p v-if="guestToRemove">
        <button type="button" class="button danger" @click="remove(guestToRemove)">
          {{ removeLabel }}
        </button>
      </p>
    </ModalDialog>
  </section>
</template>

<style scoped>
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
