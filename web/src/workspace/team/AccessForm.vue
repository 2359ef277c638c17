<script setup lang="ts">
/** Invites a person, or changes the role and event limit of an existing `member`. */
import { computed, ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { acting } from "@/teams/acting";
import { roleHint, roleName, ROLES } from "@/teams/roles";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";
import { useOrganizedEvents } from "@/workspace/eventFilter";
import { errorText, invite, updateMember, type Member } from "@/workspace/team/queries";

const { member = undefined } = defineProps<{ member?: Member }>();
const emit = defineEmits<{ saved: [] }>();

const MAX_EVENTS = 100;

const email = ref("");
const role = ref(member?.role ?? "scanner");
const isLimited = ref(Boolean(member?.eventIds));
const eventIds = ref([...(member?.eventIds ?? [])]);
const mustVerify = ref(false);
const { query, events } = useOrganizedEvents({ withCoHosted: true });
const limit = computed(() => (isLimited.value && role.value !== "owner" ? eventIds.value : null));

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const access = { role: role.value, eventIds: limit.value };
    await (member ? updateMember(member, access) : invite(email.value, access));
    showToast(member ? t("users.saved") : t("teams.invited", { email: email.value }));
    emit("saved");
  },
  (error): FormErrors | undefined => {
    // Only the organization's own account can request its verification email.
    mustVerify.value = needsVerification(error) && !acting.value;
    if (mustVerify.value) return {};
    return error.status === 400 ? undefined : { "": errorText(error) };
  },
);

async function save(): Promise<void> {
  const count = limit.value?.length ?? 1;
  if (count >= 1 && count <= MAX_EVENTS) await submit();
  else errors.value = { "": t("teams.chooseEvents", { max: MAX_EVENTS }) };
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="save">
    <FormField v-if="!member" v-slot="{ bind }" :label="t('users.email')" :error="errors.email">
      <input
        v-bind="bind"
        v-model.trim="email"
        type="email"
        name="email"
        autocomplete="off"
        maxlength="254"
        required
      />
    </FormField>
    <fieldset class="stack small">
      <legend>{{ t("teams.roleLabel") }}</legend>
      <label v-for="option in ROLES" :key="option">
        <input v-model="role" type="radio" name="role" :value="option" />
        <span>
          <span class="strong">{{ roleName(option) }}</span>
          <span class="quiet small hint">{{ roleHint(option) }}</span>
        </span>
      </label>
    </fieldset>
    <fieldset v-if="role !== 'owner'" class="stack small">
      <legend>{{ t("workspace.events") }}</legend>
      <label>
        <input v-model="isLimited" type="radio" name="scope" :value="false" />
        {{ t("teams.allEvents") }}
      </label>
      <label>
        <input v-model="isLimited" type="radio" name="scope" :value="true" />
        {{ t("teams.someEvents") }}
      </label>
      <QueryResult v-if="isLimited" :query="query">
        <p class="quiet small">
          {{ t(events.length ? "teams.limitHint" : "eventFilter.empty") }}
        </p>
        <div class="events stack small">
          <label v-for="event in events" :key="event.eventId">
            <input v-model="eventIds" type="checkbox" :value="event.eventId" />
            {{ formatDay(event) }} · {{ event.title ?? t("event.untitled") }}
          </label>
        </div>
      </QueryResult>
    </fieldset>
    <VerifyEmail v-if="mustVerify" @retry="save" />
    <SubmitButton
      :label="t(member ? 'users.save' : 'teams.send')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
</template>

<style scoped>
fieldset label {
  display: flex;
  gap: var(--gap-small);
  padding-block: 0.25rem;
  cursor: pointer;
}

fieldset input {
  flex: none;
}

.hint {
  display: block;
}

.events {
  max-block-size: 14rem;
  overflow-y: auto;
  padding-inline: 0.25rem;
}
</style>
