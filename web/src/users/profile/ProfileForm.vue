<script setup lang="ts">
/** Name, bio, and what only members or only organizations have. */
import { useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { useAccountChange } from "@/users/account";
import SendButton from "@/users/SendButton.vue";
import { useSending } from "@/users/sending";
import { isOrganization, session } from "@/users/session";
import { useUnsaved } from "@/users/profile/unsaved";

const GENDERS = ["female", "male", "other"] as const;
const today = new Date().toISOString().slice(0, 10);
const { account, profile } = session.value ?? {};
const { values, isRestored, typedOf, noteSaved } = useUnsaved("profile", {
  name: profile?.name ?? "",
  bio: profile?.bio ?? "",
  contacts: profile?.contacts?.join("\n") ?? "",
  birthDate: account?.birthDate?.slice(0, 10) ?? "",
  gender: account?.gender ?? "",
});
const { mutateAsync } = useAccountChange();

const { problems, isSending, submit } = useSending(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const { name, bio, contacts, birthDate, gender } = values;
    await mutateAsync({
      account: typedOf({
        birthDate: birthDate ? `${birthDate}T00:00:00.000Z` : null,
        gender: gender || null,
      }),
      profile: typedOf({ name, bio: bio || null, contacts: linesOf(contacts) }),
    });
    noteSaved({ name, bio, contacts, birthDate, gender });
    tell(t("users.saved"));
  },
);

function linesOf(text: string): string[] | null {
  const lines = text.split("\n").map((line) => line.trim());
  return isOrganization.value ? lines.filter(Boolean) : null;
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <p v-if="isRestored" role="status" class="notice">{{ t("editor.restored") }}</p>
    <FormField v-slot="{ bind }" :label="t('users.name')" :error="problems.name">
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
      :error="problems.bio"
    >
      <textarea v-bind="bind" v-model="values.bio" name="bio" maxlength="2000" />
    </FormField>
    <FormField
      v-if="isOrganization"
      v-slot="{ bind }"
      :label="t('users.contacts')"
      :hint="t('users.contactsHint')"
      :error="problems.contacts"
    >
      <textarea v-bind="bind" v-model="values.contacts" name="contacts" />
    </FormField>
    <template v-else>
      <FormField
        v-slot="{ bind }"
        :label="t('users.birthDate')"
        :hint="t('users.onlyYou')"
        :error="problems.birthDate"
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
        :hint="t('users.onlyYou')"
        :error="problems.gender"
      >
        <select v-bind="bind" v-model="values.gender" name="gender" autocomplete="sex">
          <option value="">{{ t("users.gender.none") }}</option>
          <option v-for="one in GENDERS" :key="one" :value="one">
            {{ t(`users.gender.${one}`) }}
          </option>
        </select>
      </FormField>
    </template>
    <SendButton :label="t('users.save')" :problem="problems['']" :is-sending="isSending" />
  </form>
</template>
