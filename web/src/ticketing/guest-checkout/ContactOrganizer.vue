<script setup lang="ts">
/** Opens the chat with an event's organizer. A guest buyer writes here, and gets replies by email. */
import { ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { Event } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { language, t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { bearer } from "@/ticketing/guest-checkout/api";
import { useConfirmedAddress } from "@/ticketing/guest-checkout/confirmedAddress";
import { deviceOrders, rememberLink } from "@/ticketing/guest-checkout/deviceOrders";
import EmailConfirmation from "@/ticketing/guest-checkout/EmailConfirmation.vue";
import { useFormSubmit } from "@/users/formSubmit";
import { userId } from "@/users/session";
import SubmitButton from "@/users/SubmitButton.vue";

const { event } = defineProps<{ event: Event }>();

const isOpen = ref(false);
const name = ref("");
const text = ref("");
const { address, needsCode, send } = useConfirmedAddress();
const links = () =>
  deviceOrders.value.filter(({ eventId, problem }) => eventId === event.eventId && !problem);

function open(): void {
  name.value ||= links().flatMap(({ copy }) => copy?.tickets ?? [])[0]?.attendeeName ?? "";
  isOpen.value = true;
}

function post(headers: Record<string, string>) {
  const params = { path: { event_id: event.eventId } };
  const message = { name: name.value, text: text.value, language: language.value };
  const path = "/events/{event_id}/guest-messages";
  return body(ticketing.POST(path, { params, headers, body: message }));
}

/** Sends the message with a link of this event, unless its address is not confirmed. */
async function postWithLink() {
  const [link] = links();
  if (!link || address.value.token) return undefined;
  return post(bearer(link.token)).catch((error: unknown) => {
    if (!(error instanceof ApiError && [401, 403].includes(error.status))) throw error;
  });
}

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const sent = (await postWithLink()) ?? (await send(post));
    if (!sent) return;
    rememberLink(sent.linkToken, event.eventId);
    text.value = "";
    isOpen.value = false;
    showToast(t("guestMessage.sent"));
  },
);
</script>

<template>
  <RouterLink
    v-if="userId"
    :to="{ name: 'chat', query: { with: event.creatorId, event: event.eventId } }"
    class="button"
  >
    <AppIcon name="chat" />{{ t("event.contactOrganizer") }}
  </RouterLink>
  <template v-else>
    <button type="button" class="button" @click="open">
      <AppIcon name="chat" />{{ t("event.contactOrganizer") }}
    </button>
    <ModalDialog v-model="isOpen" :title="t('event.contactOrganizer')">
      <form ref="form" class="stack" novalidate @submit.prevent="submit">
        <FormField v-slot="{ bind }" :label="t('guestMessage.name')" :error="errors.name">
          <input
            v-bind="bind"
            v-model.trim="name"
            name="name"
            autocomplete="name"
            maxlength="100"
            required
          />
        </FormField>
        <FormField
          v-slot="{ bind }"
          :label="t('guestMessage.text')"
          :hint="t('guestMessage.hint')"
          :error="errors.text"
        >
          <textarea
            v-bind="bind"
            v-model.trim="text"
            name="text"
            rows="4"
            maxlength="2000"
            required
          />
        </FormField>
        <SubmitButton
          v-if="!needsCode"
          :label="t('chat.send')"
          :problem="errors['']"
          :is-submitting="isSubmitting"
        />
      </form>
      <EmailConfirmation
        v-if="needsCode"
        v-model="address"
        :submit-label="t('chat.send')"
        @confirmed="submit"
      />
    </ModalDialog>
  </template>
</template>
