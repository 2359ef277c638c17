<script setup lang="ts">
/** The organizer's questions and the minimum age. It is empty if the event has neither. */
import { useQuery } from "@pinia/colada";
import { computed, ref, watch } from "vue";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import type { Item } from "@/ticketing/buying/purchase";
import { typeName } from "@/ticketing/offers";
import { useSaleTerms } from "@/ticketing/queries";
import {
  fieldsFor,
  loadDraft,
  saveDraft,
  toAnswers,
  type Draft,
} from "@/ticketing/questions/answers";
import QuestionFields from "@/ticketing/questions/QuestionFields.vue";
import type { TicketType } from "@/ticketing/types";
import { userId } from "@/users/session";

const { eventId, items, types, showsErrors } = defineProps<{
  eventId: string;
  items: Item[];
  types: TicketType[];
  showsErrors: boolean;
}>();

const terms = useSaleTerms(() => eventId);
const offeredIds = computed(() => types.map(({ id }) => id).join());
const questions = useQuery({
  key: () => ["ticketing", "checkout questions", eventId, offeredIds.value],
  query: () => {
    const params = { path: { event_id: eventId }, query: { ticketTypeIds: offeredIds.value } };
    return body(ticketing.GET("/events/{event_id}/checkout-questions", { params }));
  },
  enabled: () => terms.data.value?.hasQuestions === true,
});
const fields = computed(() =>
  fieldsFor(
    (terms.data.value?.hasQuestions && questions.data.value?.items) || [],
    items.map(({ ticketTypeId }) => ticketTypeId),
  ),
);
const minimumAge = computed(() => (items.length ? terms.data.value?.minimumAge : undefined));
const draft = ref<Draft>(loadDraft(eventId, userId.value));

// The device's next user must not see the answers.
watch(userId, (id) => id || (draft.value = { values: {} }));
watch([draft, userId], () => saveDraft(eventId, userId.value, draft.value), { deep: true });

function legendOf(index: number): string {
  const { ticketTypeId, attendeeName } = items[index] ?? {};
  const type = typeName(types.find(({ id }) => id === ticketTypeId)?.type ?? "");
  const ticket = t("ticketing.attendeeLabel", { number: index + 1, type });
  return attendeeName ? `${ticket} · ${attendeeName}` : ticket;
}

/** Waits for what must be asked, in case the buyer is faster than the network. */
async function load(): Promise<void> {
  if (!terms.data.value) await terms.refresh();
  if (terms.data.value?.hasQuestions && !questions.data.value) await questions.refresh();
}

/** Shows the current questions, after the server has rejected the answers. */
async function reload(): Promise<void> {
  await terms.refetch();
  if (terms.data.value?.hasQuestions) await questions.refetch();
}

defineExpose({ load, reload, read: () => toAnswers(fields.value, draft.value, minimumAge.value) });
</script>

<template>
  <QuestionFields
    v-model="draft"
    :fields="fields"
    :minimum-age="minimumAge"
    :age-label="t('questions.confirmAge', { age: minimumAge ?? 0 })"
    :shows-errors="showsErrors"
    :legend-of="legendOf"
  />
</template>
