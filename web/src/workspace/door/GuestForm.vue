<script setup lang="ts">
/** Adds or edits a guest list entry, or sends complimentary tickets. */
import { useMutation } from "@pinia/colada";
import { reactive, watchEffect } from "vue";
import FormField from "@/kit/components/FormField.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { hasLanguageChoice, LANGUAGES, t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { typeName } from "@/ticketing/offers";
import { useTicketTypes } from "@/ticketing/queries";
import { errorText } from "@/workspace/door/errors";
import { guestSaver, toDraft } from "@/workspace/door/guests";
import HostSelect from "@/workspace/door/HostSelect.vue";
import { useRefresh, type Guest, type GuestKind } from "@/workspace/door/queries";

const { eventId, timeZone, kind, guest } = defineProps<{
  eventId: string;
  timeZone: string;
  kind: GuestKind;
  guest: Guest | undefined;
}>();
const emit = defineEmits<{ saved: [] }>();

const draft = reactive(toDraft(guest, timeZone));
const types = useTicketTypes(() => eventId);
watchEffect(() => (draft.ticketTypeId ||= types.data.value?.[0]?.id ?? ""));
const { mutate, error, isLoading } = useMutation({
  mutation: guestSaver(eventId, kind, timeZone, guest),
  onSuccess: ({ name }) => {
    showToast(t(`guests.saved.${kind}`, { name }));
    emit("saved");
  },
  onSettled: useRefresh(),
});
</script>

<template>
  <QueryResult v-slot="{ data }" :query="types">
    <p v-if="!data.length" class="notice">{{ t("guests.noTypes") }}</p>
    <form v-else class="stack" @submit.prevent="isLoading || mutate(draft)">
      <FormField v-slot="{ bind }" :label="t('guests.name')">
        <input
          v-model.trim="draft.name"
          v-bind="bind"
          maxlength="200"
          required
          autocomplete="off"
        />
      </FormField>
      <FormField
        v-if="!guest"
        v-slot="{ bind }"
        :label="t('ticketing.type')"
        :hint="t('guests.typeHint')"
      >
        <select v-model="draft.ticketTypeId" v-bind="bind">
          <option v-for="type in data" :key="type.id" :value="type.id">
            {{ typeName(type.type) }}
          </option>
        </select>
      </FormField>
      <template v-if="kind === 'guests'">
        <FormField v-slot="{ bind }" :label="t('guests.plusOnes')">
          <input v-model="draft.plusOnes" v-bind="bind" type="number" min="0" max="20" required />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('guests.cutOff')" :hint="t('guests.cutOffHint')">
          <input v-model="draft.validUntil" v-bind="bind" type="datetime-local" />
        </FormField>
        <HostSelect v-model="draft.host" :event-id />
        <FormField v-slot="{ bind }" :label="t('import.field.note')" :hint="t('guests.noteHint')">
          <input v-model.trim="draft.note" v-bind="bind" maxlength="200" autocomplete="off" />
        </FormField>
      </template>
      <template v-else>
        <FormField v-slot="{ bind }" :label="t('guests.email')">
          <input
            v-model.trim="draft.email"
            v-bind="bind"
            type="email"
            required
            autocomplete="off"
          />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('guests.quantity')">
          <input v-model="draft.quantity" v-bind="bind" type="number" min="1" max="10" required />
        </FormField>
        <FormField v-if="hasLanguageChoice" v-slot="{ bind }" :label="t('language')">
          <select v-model="draft.language" v-bind="bind">
            <option v-for="(name, code) in LANGUAGES" :key="code" :value="code" :lang="code">
              {{ name }}
            </option>
          </select>
        </FormField>
      </template>
      <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
      <p>
        <button class="button main" :aria-disabled="isLoading">
          {{ t(guest ? "door.save" : `guests.add.${kind}`) }}
        </button>
      </p>
    </form>
  </QueryResult>
</template>
