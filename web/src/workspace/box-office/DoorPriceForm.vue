<script setup lang="ts">
/** Edits a ticket type's door prices. `start` is the event's start as a `datetime-local` value. */
import { useMutation } from "@pinia/colada";
import { ref } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import AmountField from "@/ticketing/box-office/AmountField.vue";
import {
  MAX_PRICES,
  newPrice,
  toDrafts,
  toPrices,
  withLaterPrice,
  type PriceDraft,
} from "@/workspace/box-office/prices";
import type { DoorPrices } from "@/workspace/box-office/queries";
import { errorText } from "@/workspace/door/errors";
import { useRefresh } from "@/workspace/door/queries";

const { eventId, stored, start } = defineProps<{
  eventId: string;
  stored: DoorPrices;
  start: string;
}>();
const emit = defineEmits<{ saved: [] }>();

const drafts = ref(stored.prices.length ? toDrafts(stored, start) : [newPrice()]);
const offlineQuota = ref(stored.offlineQuota);
const { mutate, error, isLoading } = useMutation({
  mutation: (prices: PriceDraft[]) =>
    body(
      ticketing.PUT("/events/{event_id}/box-office/prices/{type_id}", {
        params: { path: { event_id: eventId, type_id: stored.ticketTypeId } },
        body: { prices: toPrices(prices, start), offlineQuota: offlineQuota.value || 0 },
      }),
    ),
  onSuccess: () => {
    showToast(t("selling.saved"));
    emit("saved");
  },
  onSettled: useRefresh(),
});

/** Removes a price. If it was the last one, the price before it lasts as long as it did. */
function remove(index: number): void {
  const [removed] = drafts.value.splice(index, 1);
  const last = drafts.value.at(-1);
  if (last && removed && index === drafts.value.length) last.until = removed.until;
}
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate(drafts)">
    <div
      v-for="(draft, index) in drafts"
      :key="draft.key"
      class="step"
      role="group"
      :aria-label="t('boxOffice.step', { number: index + 1 })"
    >
      <AmountField
        v-model="draft.amount"
        :label="t('boxOffice.price')"
        :currency="stored.currency"
      />
      <FormField
        v-slot="{ bind }"
        class="until"
        :label="t('boxOffice.until')"
        :hint="index === drafts.length - 1 ? t('boxOffice.untilHint') : ''"
      >
        <input
          v-model="draft.until"
          v-bind="bind"
          type="datetime-local"
          :min="drafts[index - 1]?.until"
          :required="index < drafts.length - 1"
        />
      </FormField>
      <p v-if="drafts.length > 1" class="remove">
        <button type="button" class="chip" @click="remove(index)">{{ t("door.remove") }}</button>
      </p>
    </div>
    <p v-if="drafts.length < MAX_PRICES">
      <button type="button" class="button" @click="drafts = withLaterPrice(drafts, start)">
        {{ t("boxOffice.addPrice") }}
      </button>
    </p>
    <FormField v-slot="{ bind }" :label="t('boxOffice.quota')" :hint="t('boxOffice.quotaHint')">
      <input
        v-model.number="offlineQuota"
        v-bind="bind"
        type="number"
        min="0"
        max="1000"
        required
      />
    </FormField>
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p class="row">
      <button class="button main" :aria-disabled="isLoading">{{ t("door.save") }}</button>
      <button
        v-if="stored.prices.length"
        type="button"
        class="button danger"
        @click="isLoading || mutate([])"
      >
        {{ t("boxOffice.stopSelling") }}
      </button>
    </p>
  </form>
</template>

<style scoped>
.step {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-small) var(--gap);
  padding-block-end: var(--gap);
  border-block-end: 1px solid var(--line);
}

.step > * {
  flex: 1 1 7rem;
}

.step > .until {
  flex: 2 1 14rem;
}

.step > .remove {
  flex-basis: 100%;
}
</style>
