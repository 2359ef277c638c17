<script setup lang="ts">
/** Creates an API key. It offers only the permissions that the user has. */
import { computed, ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { acting, can } from "@/teams/acting";
import { eventLimitError } from "@/teams/roles";
import { useFormSubmit } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";
import { createApiKey, type ApiKey } from "@/workspace/integrations/keys/queries";
import ChoiceLabel from "@/workspace/team/ChoiceLabel.vue";
import EventLimitField from "@/workspace/team/EventLimitField.vue";

const emit = defineEmits<{ created: [key: ApiKey] }>();

const PERMISSIONS = [
  "read-events",
  "read-sales",
  "read-orders",
  "read-finances",
  "edit-events",
  "refund",
  "contact-attendees",
  "check-in",
  "manage-door",
  "manage-audience",
  "edit-profile",
] as const;
const LIFETIMES = [7, 30, 90, 365];

const name = ref("");
const selected = ref<string[]>(["read-events"]);
const eventIds = ref<string[] | null>(null);
const expiresInDays = ref(365);
const requestsPerMinute = ref(600);
const offered = computed(() =>
  PERMISSIONS.filter((item) => can(item) && !(eventIds.value && item === "manage-audience")),
);
const permissions = computed(() => offered.value.filter((item) => selected.value.includes(item)));

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const key = await createApiKey({
      name: name.value,
      permissions: permissions.value,
      eventIds: eventIds.value,
      expiresInDays: expiresInDays.value,
      requestsPerMinute: requestsPerMinute.value,
    });
    emit("created", key);
  },
  ({ code }) => (code === "too-many-api-keys" ? { "": t("apiKeys.tooMany") } : undefined),
);

async function save(): Promise<void> {
  const problem = permissions.value.length
    ? eventLimitError(eventIds.value)
    : t("apiKeys.choosePermission");
  if (problem) errors.value = { "": problem };
  else await submit();
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="save">
    <FormField
      v-slot="{ bind }"
      :label="t('apiKeys.name')"
      :hint="t('apiKeys.nameHint')"
      :error="errors.name"
    >
      <input
        v-bind="bind"
        v-model.trim="name"
        name="name"
        autocomplete="off"
        maxlength="60"
        required
      />
    </FormField>
    <fieldset>
      <legend>{{ t("apiKeys.permissions") }}</legend>
      <ChoiceLabel v-for="permission in offered" :key="permission">
        <input v-model="selected" type="checkbox" :value="permission" />
        {{ t(`apiKeys.permission.${permission}`) }}
      </ChoiceLabel>
    </fieldset>
    <EventLimitField v-model="eventIds" :hint="t('apiKeys.limitHint')" />
    <FormField v-slot="{ bind }" :label="t('apiKeys.lifetime')">
      <select v-bind="bind" v-model="expiresInDays" name="expiresInDays">
        <option v-for="count in LIFETIMES" :key="count" :value="count">
          {{ t("apiKeys.days", { count }) }}
        </option>
      </select>
    </FormField>
    <FormField v-slot="{ bind }" :label="t('apiKeys.rateLimit')" :error="errors.requestsPerMinute">
      <input
        v-bind="bind"
        v-model.number="requestsPerMinute"
        type="number"
        name="requestsPerMinute"
        min="1"
        max="1200"
        required
      />
    </FormField>
    <p v-if="acting" class="quiet small">{{ t("apiKeys.memberHint") }}</p>
    <SubmitButton
      :label="t('apiKeys.create')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
</template>
