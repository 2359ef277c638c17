<script setup lang="ts">
/** Deletes the account after the user confirms by typing their username. */
import { ref, useTemplateRef } from "vue";
import { useRouter } from "vue-router";
import { users } from "@/api/client";
import { toApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useFormSubmit } from "@/users/formSubmit";
import { isOrganization, session, signOut, userId } from "@/users/session";
import { confirmIdentity } from "@/users/stepUp";

const router = useRouter();
const isConfirming = ref(false);
const confirmation = ref("");
const mismatch = ref("");

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const isSame = confirmation.value.trim() === session.value?.account.username;
    mismatch.value = isSame ? "" : t("users.usernameMismatch");
    // Without step-up, the route would not fail but delay the deletion.
    if (isSame && (await confirmIdentity())) await remove(userId.value);
  },
);

async function remove(id: string): Promise<void> {
  const { response, error } = await users.DELETE("/{user_id}", {
    params: { path: { user_id: id } },
  });
  if (!response.ok) throw toApiError(response, error);
  const receipt = response.headers.get("Location")?.split("/").at(-1);
  isConfirming.value = false;
  if (!receipt) showToast(t("users.deletionScheduled"));
  await router.replace(
    receipt ? { name: "user", params: { id }, query: { receipt } } : { name: "home" },
  );
  await signOut();
}
</script>

<template>
  <div class="stack">
    <h3>{{ t("users.delete") }}</h3>
    <p class="quiet">{{ t("users.deleteHint") }}</p>
    <p>
      <button type="button" class="button danger" @click="isConfirming = true">
        {{ t("users.delete") }}
      </button>
    </p>
    <ModalDialog v-model="isConfirming" :title="t('users.delete')">
      <form ref="form" class="stack" novalidate @submit.prevent="submit">
        <p>{{ t("users.deletedData") }}</p>
        <p>{{ t("users.retainedData") }}</p>
        <p v-if="isOrganization">{{ t("users.deleteCancelsEvents") }}</p>
        <p class="strong">{{ t("users.deleteWarning") }}</p>
        <FormField
          v-slot="{ bind }"
          :label="t('users.confirmUsername', { name: session?.account.username ?? '' })"
          :error="mismatch || errors.typed"
        >
          <input
            v-bind="bind"
            v-model="confirmation"
            name="typed"
            autocomplete="off"
            autocapitalize="none"
            spellcheck="false"
            required
          />
        </FormField>
        <p v-if="errors['']" class="notice bad" role="alert">{{ errors[""] }}</p>
        <p class="row">
          <button type="submit" class="button danger" :aria-disabled="isSubmitting">
            {{ t("users.deletePermanently") }}
          </button>
          <button type="button" class="button" @click="isConfirming = false">
            {{ t("users.keepAccount") }}
          </button>
        </p>
      </form>
    </ModalDialog>
  </div>
</template>
