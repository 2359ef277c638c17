<script setup lang="ts">
/** Bars a person by a ticket, an email address or a username. */
import { useMutation } from "@pinia/colada";
import { computed, reactive, watch } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { serverNow } from "@/kit/clock";
import FormField from "@/kit/components/FormField.vue";
import { t, tOr } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import type { Attendee } from "@/ticketing/sales/sales";
import AttendeeChoice from "@/workspace/barred/AttendeeChoice.vue";
import { organizationPath } from "@/workspace/barred/queries";
import { errorText } from "@/workspace/door/errors";
import { useRefresh } from "@/workspace/door/queries";

/** `eventId` is an event of the organization's own, whose attendees can be chosen. */
const { eventId } = defineProps<{ eventId: string | undefined }>();
const emit = defineEmits<{ saved: [] }>();

const MONTHS = [1, 3, 6, 12, 24, 36];
const WAYS = (["ticketId", "email", "username"] as const).slice(eventId ? 0 : 1);

const draft = reactive({
  way: WAYS[0] ?? "email",
  reference: "",
  name: "",
  reason: "",
  months: 12,
});
const { mutate, error, isLoading, reset } = useMutation({
  mutation: () => {
    const { way, reference, name, reason, months } = draft;
    const end = new Date(serverNow());
    end.setMonth(end.getMonth() + months);
    const entry = { name, reason, expiresAt: end.toISOString(), [way]: reference };
    const options = { params: { path: organizationPath() }, body: entry };
    return body(ticketing.POST("/organizations/{organization_id}/bars", options));
  },
  onSuccess: ({ name }) => {
    showToast(t("barred.added", { name }));
    emit("saved");
  },
  onSettled: useRefresh(),
});
const referenceError = computed(() => {
  const failure = error.value;
  if (!(failure instanceof ApiError) || !WAYS.some((way) => way === failure.field)) return "";
  return tOr(`barred.invalid.${failure.code}`, t(`barred.invalid.${draft.way}`));
});

watch(
  () => draft.way,
  () => {
    draft.reference = "";
    reset();
  },
);

function choose(attendee: Attendee | undefined): void {
  draft.reference = attendee?.ticketId ?? "";
  draft.name = attendee?.attendeeName ?? draft.name;
}
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <FormField v-slot="{ bind }" :label="t('barred.way')">
      <select v-model="draft.way" v-bind="bind">
        <option v-for="way in WAYS" :key="way" :value="way">{{ t(`barred.way.${way}`) }}</option>
      </select>
    </FormField>
    <AttendeeChoice
      v-if="eventId && draft.way === 'ticketId'"
      :event-id="eventId"
      :error="referenceError"
      @choose="choose"
    />
    <FormField
      v-else
      v-slot="{ bind }"
      :label="t(draft.way === 'email' ? 'users.email' : 'users.username')"
      :error="referenceError"
    >
      <input
        v-model.trim="draft.reference"
        v-bind="bind"
        :type="draft.way === 'email' ? 'email' : 'text'"
        maxlength="254"
        required
        autocomplete="off"
        autocapitalize="off"
      />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('guests.name')">
      <input v-model.trim="draft.name" v-bind="bind" maxlength="200" required autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('barred.reason')" :hint="t('barred.reasonHint')">
      <input v-model.trim="draft.reason" v-bind="bind" maxlength="300" autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('barred.duration')">
      <select v-model="draft.months" v-bind="bind">
        <option v-for="count in MONTHS" :key="count" :value="count">
          {{ t("barred.months", { count }) }}
        </option>
      </select>
    </FormField>
    <p v-if="error && !referenceError" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("barred.add") }}</button>
    </p>
  </form>
</template>
