<script setup lang="ts">
/** Emails, shows and withdraws the link that transfers a ticket. */
import { computed, ref } from "vue";
import { ApiError } from "@/api/errors";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { announce } from "@/kit/toasts";
import { requestErrorMessage } from "@/ticketing/requestErrors";
import { useTransferChange, type Transfer } from "@/ticketing/transfers/queries";
import type { Ticket } from "@/ticketing/types";

/** `transfer` is the ticket's open transfer, if there is one. */
const { ticket, transfer } = defineProps<{ ticket: Ticket; transfer: Transfer | undefined }>();

const isOpen = ref(false);
const email = ref("");
// The dialog covers toasts, so it shows its own confirmations.
const confirmation = ref("");
const canShare = "share" in navigator;
// The link has no language prefix, so that it opens in the recipient's language.
const link = computed(() => `${location.origin}/transfers#${transfer?.token}`);
const { mutateAsync, error, isLoading, reset } = useTransferChange(() => ticket);

function open(): void {
  reset();
  confirmation.value = "";
  isOpen.value = true;
}

function confirm(text: string): void {
  confirmation.value = text;
  announce(text);
}

async function change(request: { withdraw?: Transfer; email?: string }): Promise<void> {
  if (isLoading.value) return;
  confirmation.value = "";
  try {
    await mutateAsync(request);
  } catch {
    // The template shows the error.
    return;
  }
  if (request.email) confirm(t("transfers.emailed", { email: request.email }));
  else confirm(t(request.withdraw ? "transfers.withdrawn" : "transfers.created"));
}

async function copy(): Promise<void> {
  try {
    await navigator.clipboard.writeText(link.value);
    confirm(t("event.linkCopied"));
  } catch {
    confirm(t("transfers.copyFailed"));
  }
}

function share(): void {
  // The promise is rejected if the user closes the share sheet.
  navigator.share({ url: link.value }).catch(() => undefined);
}

function selectText(event: Event): void {
  (event.target as HTMLInputElement).select();
}
</script>

<template>
  <button type="button" class="button" @click="open">
    {{ t(transfer ? "transfers.showLink" : "transfers.transfer") }}
    <span class="unseen">{{ ticket.attendeeName }}</span>
  </button>
  <ModalDialog v-model="isOpen" :title="t('transfers.title')">
    <p>{{ t("transfers.hint", { name: ticket.attendeeName }) }}</p>
    <p class="notice">{{ t("transfers.warning") }}</p>
    <form v-if="!transfer" class="stack small" @submit.prevent="change({ email })">
      <FormField v-slot="{ bind }" :label="t('transfers.email')" :hint="t('transfers.emailHint')">
        <input
          v-bind="bind"
          v-model.trim="email"
          type="email"
          name="recipient"
          autocomplete="off"
          maxlength="254"
          required
        />
      </FormField>
      <p>
        <button class="button main" :aria-disabled="isLoading">{{ t("transfers.send") }}</button>
      </p>
    </form>
    <p v-else-if="transfer.email && !confirmation">
      {{ t("transfers.emailed", { email: transfer.email }) }}
    </p>
    <FormField
      v-if="transfer"
      v-slot="{ bind }"
      :label="t('transfers.link')"
      :hint="t('transfers.expires', { moment: formatDateTime(transfer.expiresAt) })"
    >
      <input v-bind="bind" :value="link" readonly @focus="selectText" />
    </FormField>
    <p v-if="error" class="notice bad" role="alert">
      {{
        error instanceof ApiError && error.status === 400
          ? t("users.invalidEmail")
          : requestErrorMessage("transfers", error)
      }}
    </p>
    <p class="row small">
      <!-- One button serves both actions, so that it keeps the focus. -->
      <button
        type="button"
        class="button"
        :class="{ main: transfer && !transfer.email }"
        :aria-disabled="isLoading"
        @click="transfer ? copy() : change({})"
      >
        {{ t(transfer ? "transfers.copy" : "transfers.create") }}
      </button>
      <template v-if="transfer">
        <button v-if="canShare" type="button" class="button" @click="share">
          <AppIcon name="share" />{{ t("event.share") }}
        </button>
        <button
          type="button"
          class="button"
          :aria-disabled="isLoading"
          @click="change({ withdraw: transfer })"
        >
          {{ t("transfers.withdraw") }}
        </button>
      </template>
    </p>
    <p v-if="confirmation" class="strong">{{ confirmation }}</p>
  </ModalDialog>
</template>
