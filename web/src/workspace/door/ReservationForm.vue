<script setup lang="ts">
/** Sets how many tickets of one type are set aside for guests. */
import { useMutation } from "@pinia/colada";
import { ref, watch } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { typeName } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";
import { useRefresh } from "@/workspace/door/queries";
import { errorText } from "@/workspace/selling/errors";

const { eventId, types, reservations } = defineProps<{
  eventId: string;
  types: TicketType[];
  reservations: { ticketTypeId: string; size: number }[];
}>();
const emit = defineEmits<{ saved: [] }>();

const typeId = ref(reservations[0]?.ticketTypeId ?? types[0]?.id ?? "");
const size = ref(0);
watch(
  typeId,
  (id) => (size.value = reservations.find(({ ticketTypeId }) => ticketTypeId === id)?.size ?? 0),
  { immediate: true },
);
const { mutate, error, isLoading } = useMutation({
  mutation: () => {
    const params = { path: { event_id: eventId, type_id: typeId.value } };
    const options = { params, body: { size: size.value } };
    return body(ticketing.PUT("/events/{event_id}/guest-reservations/{type_id}", options));
  },
  onSuccess: () => {
    showToast(t("selling.saved"));
    emit("saved");
  },
  onSettled: useRefresh(),
});
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <FormField v-slot="{ bind }" :label="t('ticketing.type')">
      <select v-model="typeId" v-bind="bind">
        <option v-for="type in types" :key="type.id" :value="type.id">
          {{ typeName(type.type) }}
        </option>
      </select>
    </FormField>
    <FormField v-slot="{ bind }" :label="t('guests.quantity')" :hint="t('reservations.sizeHint')">
      <input v-model="size" v-bind="bind" type="number" min="0" max="1000000" required />
    </FormField>
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("door.save") }}</button>
    </p>
  </form>
</template>
