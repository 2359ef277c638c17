<script setup lang="ts">
/** The profile form: name, bio and the fields specific to members or organizations. */
import { useQueryCache } from "@pinia/colada";
import { useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { organizerId } from "@/teams/acting";
import { saveAccount, useAccountChange, type Change } from "@/users/account";
import { useFormSubmit } from "@/users/formSubmit";
import { useFormBackup } from "@/users/profile/formBackup";
import type { User } from "@/users/queries";
import { session } from "@/users/session";
import SubmitButton from "@/users/SubmitButton.vue";

/** `organization` is set when a team member edits that profile instead of their own. */
const { organization = undefined } = defineProps<{ organization?: User }>();

const GENDERS = ["female", "male", "other"] as const;
const today = new Date().toISOString().slice(0, 10);
const { account, profile } = organization ?? session.value ?? {};
const isOrganization = Boolean(organization) || session.value?.role === "organization";
const backupName = organization ? `profile-${organizerId.value}` : "profile";
const cache = useQueryCache();
const { values, isRestored, pickEdited, markSaved } = useFormBackup(backupName, {
  name: profile?.name ?? "",
  bio: profile?.bio ?? "",
  contacts: profile?.contacts?.join("\n") ?? "",
  birthDate: account?.birthDate?.slice(0, 10) ?? "",
  gender: account?.gender ?? "",
});
const { mutateAsync } = useAccountChange();

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const { name, bio, contacts, birthDate, gender } = values;
    await save({
      account: pickEdited({
        birthDate: birthDate ? `${birthDate}T00:00:00.000Z` : null,
        gender: gender || null,
      }),
      profile: pickEdited({ name, bio: bio || null, contacts: linesOf(contacts) }),
    });
    markSaved({ name, bio, contacts, birthDate, gender });
    showToast(t("users.saved"));
  },
);

async function save(change: Change): Promise<void> {
  if (!organization) return mutateAsync(change);
  await saveAccount(change, organizerId.value);
  await cache.invalidateQueries({ key: ["users"] }).catch(() => undefined);
}

function linesOf(text: string): string[] | null {
  const lines = text.split("\n").map((line) => line.trim());
  return isOrganization ? lines.filter(Boolean) : null;
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <p v-if="isRestored" role="status" class="notice">{{ t("editor.restored") }}</p>
    <FormField v-slot="{ bind }" :label="t('users.name')" :error="errors.name">
      <input
        v-bind="bind"
        v-model="values.name"
        name="name"
        :autocomplete="isOrganization ? 'organization' : 'name'"
        maxlength="255"
        required
      />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('users.bio')"
      :hint="t('users.bioHint')"
      :error="errors.bio"
    >
      <textarea v-bind="bind" v-model="values.bio" name="bio" maxlength="2000" />
    </FormField>
    <FormField
      v-if="isOrganization"
      v-slot="{ bind }"
      :label="t('users.contacts')"
      :hint="t('users.contactsHint')"
      :error="errors.contacts"
    >
      <textarea v-bind="bind" v-model="values.contacts" name="contacts" />
    </FormField>
    <template v-else>
      <FormField
        v-slot="{ bind }"
        :label="t('users.birthDate')"
        :hint="t('users.privateHint')"
        :error="errors.birthDate"
      >
        <input
          v-bind="bind"
          v-model="values.birthDate"
          type="date"
          name="birthDate"
          autocomplete="bday"
          min="1900-01-01"
          :max="today"
        />
      </FormField>
      <FormField
        v-slot="{ bind }"
        :label="t('users.gender')"
        :hint="t('users.privateHint')"
        :error="errors.gender"
      >
        <select v-bind="bind" v-model="values.gender" name="gender" autocomplete="sex">
          <option value="">{{ t("users.gender.none") }}</option>
          <option v-for="gender in GENDERS" :key="gender" :value="gender">
            {{ t(`users.gender.${gender}`) }}
          </option>
        </select>
      </FormField>
    </template>
    <SubmitButton :label="t('users.save')" :problem="errors['']" :is-submitting="isSubmitting" />
  </form>
</template>
