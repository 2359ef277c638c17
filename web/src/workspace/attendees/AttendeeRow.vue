<script setup lang="ts">
/** An attendee with their check-in state. `isSeller` is true for the event's creator. */
import { useQueryCache } from "@pinia/colada";
import { computed, ref } from "vue";
import { t } from "@/kit/language";
import { formatTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import { useCheckIn, useUndoCheckIn } from "@/ticketing/check-in/admission";
import { typeName } from "@/ticketing/offers";
import type { Attendee } from "@/ticketing/sales/sales";
import { ticketStatusLabel } from "@/ticketing/ticketStatus";
import { isAttendeeRefundable } from "@/workspace/orders/refunds";
import { sourceLabel } from "@/workspace/reports/sources";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { attendee, eventId, isSeller } = defineProps<{
  attendee: Attendee;
  eventId: string;
  isSeller: boolean;
}>();
const emit = defineEmits<{ refund: [] }>();

const cache = useQueryCache();
const admission = useCheckIn();
const { mutate: undoCheckIn } = useUndoCheckIn();
const isChecking = ref(false);
const isSuspended = useIsOrganizerSuspended();
const name = computed(
  () =>
    attendee.attendeeName ||
    (attendee.channel && sourceLabel(attendee.channel)) ||
    t(
      attendee.guestKind
        ? "guests.erased"
        : isSuspended.value
          ? "orders.hiddenBuyer"
          : "orders.deletedBuyer",
    ),
);
const isValid = computed(() => ["ACTIVE", "USED"].includes(attendee.status.value));

async function checkIn(): Promise<void> {
  isChecking.value = true;
  try {
    const code = { ticketId: attendee.ticketId, generation: attendee.generation };
    const { rejectionReason, event, isBarred } = await admission.mutateAsync({ code, eventId });
    if (rejectionReason)
      showToast(t(`ticketing.rejection.${rejectionReason}`, { title: event.title ?? "" }), "bad");
    else if (isBarred) showToast(`${t("barred.warning")} · ${t("barred.verdictHint")}`, "bad");
    else showToast(t("attendees.checkedInName", { name: name.value }));
    await cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  } catch {
    showToast(t("ticketing.checkInFailed"), "bad");
  }
  isChecking.value = false;
}

function toggleCheckIn(click: MouseEvent): void {
  // The second click of a double click must not undo the check-in.
  if (isChecking.value || click.detail > 1) return;
  if (attendee.usedAt) undoCheckIn(attendee.ticketId);
  else void checkIn();
}
</script>

<template>
  <li class="row apart small">
    <div class="details">
      <p class="name strong">{{ name }}</p>
      <p class="quiet">
        {{ typeName(attendee.type) }} ·
        <template v-if="attendee.guestKind"
          >{{ t(`guests.kind.${attendee.guestKind}`) }} ·
        </template>
        <template v-if="attendee.channel && attendee.attendeeName"
          >{{ sourceLabel(attendee.channel) }} ·
        </template>
        <template v-if="attendee.isTransferred">{{ t("orders.transferredTicket") }} · </template>
        <RouterLink
          v-if="isSeller && can('read-orders')"
          :to="{ name: 'organizerOrder', params: { id: attendee.orderId } }"
          class="number"
          >{{ attendee.orderNumber }}</RouterLink
        >
        <span v-else class="number">{{ attendee.orderNumber }}</span>
      </p>
      <StatusBadge v-if="attendee.usedAt" tone="good">
        {{ t("attendees.checkedIn") }} · {{ formatTime(attendee.usedAt) }}
      </StatusBadge>
    </div>
    <div v-if="isValid" class="row small">
      <button
        v-if="isSeller && can('refund') && isAttendeeRefundable(attendee)"
        type="button"
        class="button plain"
        @click="emit('refund')"
      >
        {{ t("ticketing.refund") }} <span class="unseen">{{ name }}</span>
      </button>
      <button
        type="button"
        :class="['button', { plain: attendee.usedAt }]"
        :aria-disabled="isChecking"
        @click="toggleCheckIn"
      >
        {{ t(attendee.usedAt ? "ticketing.undoCheckIn" : "attendees.checkIn") }}
        <span class="unseen">{{ name }}</span>
      </button>
    </div>
    <StatusBadge v-else tone="neutral">{{ ticketStatusLabel(attendee) }}</StatusBadge>
  </li>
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

.name {
  font-size: 1rem;
}

.number {
  white-space: nowrap;
}
</style>
