<script setup lang="ts" generic="Subject">
/** A button that opens a confirmation form. The slot holds the explanation and the fields. */
import { nextTick, ref, useTemplateRef } from "vue";
import { rejectionText, useAdminRefresh } from "@/admin/queries";
import type { ApiError } from "@/api/errors";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { showToast } from "@/kit/toasts";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";

const {
  label,
  subject,
  send,
  submitLabel = "",
  tone = undefined,
} = defineProps<{
  label: string;
  /** The record that the action changes. */
  subject: Subject;
  /** Performs the action and returns the success message. */
  send: (subject: Subject) => Promise<string>;
  submitLabel?: string;
  tone?: "main" | "danger";
}>();
defineSlots<{ default(props: { errors: FormErrors }): unknown }>();

const isOpen = ref(false);
const refresh = useAdminRefresh();
const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => finish(await send(reviewedSubject), "good"),
  mapError,
);
// A background refetch must not replace the version that the administrator has reviewed.
let reviewedSubject = subject;

function open(): void {
  reviewedSubject = subject;
  errors.value = {};
  isOpen.value = true;
}

async function finish(message: string, kind: "good" | "bad"): Promise<void> {
  isOpen.value = false;
  showToast(message, kind);
  await refresh();
  await nextTick();
  // The action can remove its own button from the page.
  if (document.activeElement === document.body)
    document.querySelector("h1")?.focus({ preventScroll: true });
}

function mapError(error: ApiError): FormErrors | undefined {
  const message = rejectionText(error);
  if (!message) return undefined;
  // After a conflict, the administrator must see the current record before trying again.
  if (error.status === 409) void finish(message, "bad");
  return { "": message };
}
</script>

<template>
  <div>
    <button type="button" :class="['button', tone]" @click="open">{{ label }}</button>
    <ModalDialog v-model="isOpen" :title="label">
      <form ref="form" class="stack" novalidate @submit.prevent="submit">
        <slot :errors="errors" />
        <SubmitButton
          :label="submitLabel || label"
          :problem="errors['']"
          :is-submitting="isSubmitting"
        />
      </form>
    </ModalDialog>
  </div>
</template>

<style scoped>
form {
  --gap: 1rem;

  font-size: var(--step-0);
}
</style>
