<script setup lang="ts">
/** Adds a host, changes a host's allowance, or removes the host. */
import { useMutation } from "@pinia/colada";
import { computed, ref } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { errorText } from "@/workspace/door/errors";
import { SCOPE_LABELS, type Host } from "@/workspace/door/hosts";
import { eventParams, useRefresh } from "@/workspace/door/queries";

const { eventId, host, scopes } = defineProps<{
  eventId: string;
  host: Host | undefined;
  /** The scopes that the user may change. */
  scopes: Host["scope"][];
}>();
const emit = defineEmits<{ saved: [] }>();

const name = ref(host?.name ?? "");
const allowance = ref<number | "">(host?.allowance ?? "");
const mayRemove = host && scopes.includes(host.scope);
const scope = ref(mayRemove ? host.scope : "event");
// The narrowest scope applies, so a wider one would not change this event's allowance.
const choices = computed(() =>
  mayRemove ? scopes.slice(0, scopes.indexOf(host.scope) + 1) : scopes,
);

const { mutate, error, isLoading } = useMutation({
  mutation: async (action: "save" | "remove") => {
    if (action === "remove" && host) {
      const params = { path: { event_id: eventId, host_id: host.id } };
      await body(ticketing.DELETE("/events/{event_id}/guest-hosts/{host_id}", { params }));
      return;
    }
    const limit = allowance.value === "" ? undefined : allowance.value;
    const input = { name: name.value, allowance: limit, scope: scope.value };
    const params = eventParams(eventId);
    await body(ticketing.POST("/events/{event_id}/guest-hosts", { params, body: input }));
  },
  onSuccess: () => emit("saved"),
  onSettled: useRefresh(),
});
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate('save')">
    <FormField v-if="!host" v-slot="{ bind }" :label="t('guests.name')">
      <input v-model.trim="name" v-bind="bind" maxlength="60" required autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('hosts.allowance')" :hint="t('hosts.allowanceHint')">
      <input v-model="allowance" v-bind="bind" type="number" min="0" max="10000" />
    </FormField>
    <FormField v-if="choices.length > 1" v-slot="{ bind }" :label="t('standing.appliesTo')">
      <select v-model="scope" v-bind="bind">
        <option v-for="choice in choices" :key="choice" :value="choice">
          {{ t(SCOPE_LABELS[choice]) }}
        </option>
      </select>
    </FormField>
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p class="row apart">
      <button class="button main" :aria-disabled="isLoading">{{ t("door.save") }}</button>
      <button
        v-if="mayRemove"
        type="button"
        class="button plain"
        @click="isLoading || mutate('remove')"
      >
        {{ t(host?.scope === "event" ? "door.remove" : "hosts.removeEverywhere") }}
      </button>
    </p>
  </form>
</template>
