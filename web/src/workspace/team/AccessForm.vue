<script setup lang="ts">
/** Invites a person, or changes the role and event limit of an existing `member`. */
import { computed, ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { acting } from "@/teams/acting";
import { eventLimitError, roleHint, roleName, ROLES } from "@/teams/roles";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";
import MemberKeysNotice from "@/workspace/integrations/keys/MemberKeysNotice.vue";
import ChoiceLabel from "@/workspace/team/ChoiceLabel.vue";
import EventLimitField from "@/workspace/team/EventLimitField.vue";
import { errorText, invite, updateMember, type Member } from "@/workspace/team/queries";

const { member = undefined } = defineProps<{ member?: Member }>();
const emit = defineEmits<{ saved: [] }>();

const email = ref("");
const role = ref(member?.role ?? "scanner");
const eventIds = ref(member?.eventIds ?? null);
const mustVerify = ref(false);
const limit = computed(() => (role.value === "owner" ? null : eventIds.value));
const keepsKeys = computed(() => ["owner", "manager"].includes(role.value) && !limit.value);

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
  const problem = eventLimitError(limit.value);
  if (problem) errors.value = { "": problem };
  else await submit();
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
      <ChoiceLabel v-for="option in ROLES" :key="option">
        <input v-model="role" type="radio" name="role" :value="option" />
        <span>
          <span class="strong">{{ roleName(option) }}</span>
          <span class="quiet small hint">{{ roleHint(option) }}</span>
        </span>
      </ChoiceLabel>
    </fieldset>
    <EventLimitField v-if="role !== 'owner'" v-model="eventIds" :hint="t('teams.limitHint')" />
    <MemberKeysNotice v-if="member && !keepsKeys" :user-id="member.userId" />
    <VerifyEmail v-if="mustVerify" @retry="save" />
    <SubmitButton
      :label="t(member ? 'users.save' : 'teams.send')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
</template>

<style scoped>
.hint {
  display: block;
}
</style>
