<script setup lang="ts">
/** An event's shifts. The server withholds a shift's money until its cash is counted. */
import { useMutation } from "@pinia/colada";
import { computed, ref } from "vue";
import { body, ticketing } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import CountForm from "@/ticketing/box-office/CountForm.vue";
import { useShifts, type Shift } from "@/workspace/box-office/queries";
import ShiftDetails from "@/workspace/box-office/ShiftDetails.vue";
import { errorText } from "@/workspace/door/errors";
import { useRefresh } from "@/workspace/door/queries";
import { formatVenueTime } from "@/workspace/door/times";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { eventId, timeZone } = defineProps<{ eventId: string; timeZone: string }>();

const list = useShifts(eventId);
const shifts = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const selectedId = ref<string>();
const selected = computed(() => shifts.value.find(({ id }) => id === selectedId.value));
const { mutate, error, isLoading, reset } = useMutation({
  mutation: (counted: number) =>
    body(
      ticketing.POST("/events/{event_id}/box-office/shifts/{shift_id}/count", {
        params: { path: { event_id: eventId, shift_id: selectedId.value ?? "" } },
        body: { counted },
      }),
    ),
  onSettled: useRefresh(),
});

function select(shift: Shift): void {
  reset();
  selectedId.value = shift.id;
}

function nameOf({ cashier, deviceName }: Shift): string {
  return [cashier, deviceName].filter(Boolean).join(" · ") || t("till.dialog.menu");
}

function hoursOf({ openedAt, result }: Shift): string {
  const times = result ? [openedAt, result.closedAt] : [openedAt];
  return times.map((time) => formatVenueTime(time, timeZone)).join(" – ");
}
</script>

<template>
  <section class="stack">
    <h2>{{ t("boxOffice.shifts") }}</h2>
    <QueryResult :query="list">
      <p v-if="!shifts.length" class="quiet">{{ t("boxOffice.noShifts") }}</p>
      <ul v-else class="shifts">
        <li v-for="shift in shifts" :key="shift.id" class="row apart">
          <div>
            <p class="strong">{{ nameOf(shift) }}</p>
            <p class="quiet small">{{ hoursOf(shift) }}</p>
            <p class="row">
              <StatusBadge v-if="!shift.result" tone="neutral">{{
                t("boxOffice.open")
              }}</StatusBadge>
              <StatusBadge v-else :tone="shift.result.difference.amount ? 'bad' : 'good'">
                {{
                  t("boxOffice.difference", {
                    amount: formatMoney(shift.result.difference.amount, shift.currency),
                  })
                }}
              </StatusBadge>
              <StatusBadge v-if="shift.result?.device" tone="neutral">
                {{ t("boxOffice.withoutDevice") }}
              </StatusBadge>
              <StatusBadge v-if="shift.conflicts" tone="bad">
                {{ t("boxOffice.conflicts", { count: shift.conflicts }) }}
              </StatusBadge>
              <StatusBadge v-if="shift.pendingVoids" tone="neutral">
                {{ t("till.pendingVoids", { count: shift.pendingVoids }) }}
              </StatusBadge>
            </p>
          </div>
          <button type="button" class="button" @click="select(shift)">
            {{ shift.result ? t("boxOffice.details") : t("till.dialog.count") }}
            <span class="unseen">{{ nameOf(shift) }}</span>
          </button>
        </li>
      </ul>
      <LoadMoreButton :list />
    </QueryResult>
    <ModalDialog
      :model-value="selected !== undefined"
      :title="selected ? nameOf(selected) : ''"
      @update:model-value="selectedId = undefined"
    >
      <ShiftDetails
        v-if="selected?.result"
        :event-id
        :time-zone
        :shift-id="selected.id"
        :result="selected.result"
      />
      <template v-else-if="selected">
        <p>{{ t("boxOffice.closeHint") }}</p>
        <CountForm
          :currency="selected.currency"
          :pending-voids="selected.pendingVoids"
          @count="isLoading || mutate($event)"
        />
      </template>
      <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    </ModalDialog>
  </section>
</template>

<style scoped>
.shifts > li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.shifts > li > div {
  flex: 1 1 10rem;
  overflow-wrap: anywhere;
}
</style>
