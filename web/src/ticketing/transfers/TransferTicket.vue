<script setup lang="ts">
/** Creates, shows and withdraws the link that transfers a ticket. */
import { computed, ref } from "vue";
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
// The dialog covers toasts, so it shows its own confirmations.
const confirmation = ref("");
const canShare = "share" in navigator;
// The link has no language prefix, so that it opens in the recipient's language.
const link = computed(() => `${location.origin}/transfers#${transfer?.token}`);
const { mutateAsync, error, isLoading, reset } = useTransferChange(() => ticket.id);

function open(): void {
  reset();
  confirmation.value = "";
  isOpen.value = true;
}

function confirm(text: string): void {
  confirmation.value = text;
  announce(text);
}

async function change(transferToWithdraw?: Transfer): Promise<void> {
  if (isLoading.value) return;
  confirmation.value = "";
  try {
    await mutateAsync(transferToWithdraw);
  } catch {
    // The template shows the error.
    return;
  }
  confirm(t(transferToWithdraw ? "transfers.withdrawn" : "transfers.created"));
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
    <FormField
      v-if="transfer"
      v-slot="{ bind }"
      :label="t('transfers.link')"
      :hint="t('transfers.expires', { moment: formatDateTime(transfer.expiresAt) })"
    >
      <input v-bind="bind" :value="link" readonly @focus="selectText" />
    </FormField>
    <p v-if="error" class="notice bad" role="alert">
      {{ requestErrorMessage("transfers", error) }}
    </p>
    <p class="row small">
      <!-- One button serves both actions, so that it keeps the focus. -->
      <button
        type="button"
        class="button main"
        :aria-disabled="isLoading"
        @click="transfer ? copy() : change()"
      >
        {{ t(transfer ? "transfers.copy" : "transfers.create") }}
      </button>
      <template v-if="transfer">
        <button v-if="canShare" type="button" class="button" @click="share">
          <AppIcon name="share" />{{ t("event.share") }}
        </button>
        <button type="button" class="button" :aria-disabled="isLoading" @click="change(transfer)">
          {{ t("transfers.withdraw") }}
        </button>
      </template>
    </p>
    <p v-if="confirmation" class="strong">{{ confirmation }}</p>
  </ModalDialog>
</template>
