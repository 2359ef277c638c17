<script setup lang="ts">
/** The voids that cashiers have requested. It shows nothing while there are none. */
import { useMutation } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { showToast } from "@/kit/toasts";
import { describePayment } from "@/ticketing/box-office/texts";
import VoidCard from "@/ticketing/box-office/VoidCard.vue";
import { usePendingVoids } from "@/workspace/box-office/queries";
import { errorText } from "@/workspace/door/errors";
import { useRefresh } from "@/workspace/door/queries";
import { formatVenueTime } from "@/workspace/door/times";

const { eventId } = defineProps<{ eventId: string; timeZone: string }>();

const { data } = usePendingVoids(eventId);
const { mutate: decide, isLoading } = useMutation({
  mutation: ({ voidId, isApproved }: { voidId: string; isApproved: boolean }) =>
    body(
      ticketing.POST("/events/{event_id}/box-office/voids/{void_id}/decision", {
        params: { path: { event_id: eventId, void_id: voidId } },
        body: { isApproved },
      }),
    ),
  onSuccess: (_, { isApproved }) =>
    showToast(t(isApproved ? "till.void.approved" : "till.void.rejected")),
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: useRefresh(),
});
</script>

<template>
  <section v-if="data?.items.length" class="stack">
    <h2>{{ t("till.voidRequests") }}</h2>
    <ul class="stack">
      <VoidCard
        v-for="{ entry, cashier, deviceName } in data.items"
        :key="entry.id"
        :payment="`${formatMoney(entry.amount.amount, entry.amount.currency)} · ${describePayment(entry)}`"
        :origin="
          [cashier, deviceName, formatVenueTime(entry.at, timeZone)].filter(Boolean).join(' · ')
        "
        :reason="entry.reason"
        :is-busy="isLoading"
        @decide="decide({ voidId: entry.id, isApproved: $event })"
      />
    </ul>
  </section>
</template>
