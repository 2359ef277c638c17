<script setup lang="ts">
/** "Notify me when sales open". A guest confirms the address with a code first. */
import { useMutation, useQuery } from "@pinia/colada";
import { computed, useTemplateRef, watch } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import AppIcon from "@/kit/components/AppIcon.vue";
import { language, t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { bearer } from "@/ticketing/guest-checkout/api";
import { useConfirmedAddress } from "@/ticketing/guest-checkout/confirmedAddress";
import EmailConfirmation from "@/ticketing/guest-checkout/EmailConfirmation.vue";
import { useSendsEmail } from "@/ticketing/guest-checkout/status";
import { userId } from "@/users/session";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

const PATH = "/events/{event_id}/sale-alert";

const { eventId } = defineProps<{ eventId: string }>();

const { address, needsCode, send } = useConfirmedAddress();
const sendsEmail = useSendsEmail();
const params = () => ({ path: { event_id: eventId } });
const query = useQuery({
  key: () => ["sale alert", eventId, userId.value, address.value.token ?? ""],
  query: () => {
    const headers = userId.value ? {} : bearer(address.value.token ?? "");
    return body(ticketing.GET(PATH, { params: params(), headers }));
  },
  enabled: () => Boolean(userId.value || address.value.token),
});
const isRequested = computed(() => query.data.value?.isRequested ?? false);

// The code replaces the guest's token and so the query, which must not change what was asked for.
let wantsAlert = true;
const { mutate, error, isLoading } = useMutation({
  mutation: () =>
    send((headers) =>
      body(
        wantsAlert
          ? ticketing.PUT(PATH, { params: params(), headers, body: { language: language.value } })
          : ticketing.DELETE(PATH, { params: params(), headers }),
      ),
    ),
  onSuccess: () => (needsCode.value ? undefined : query.refetch()),
  onError: (failure) => {
    if (failure instanceof ApiError && failure.code === "conflict")
      showToast(t("saleAlert.tooLate"), "bad");
    else if (!needsVerification(failure)) showSaveError(failure);
  },
});

// The button and the form replace each other, which would lose the focus.
const root = useTemplateRef("root");
watch(needsCode, () => root.value?.querySelector<HTMLElement>("input, button")?.focus(), {
  flush: "post",
});

function submit(): void {
  if (!isLoading.value) mutate();
}

function toggle(): void {
  wantsAlert = !isRequested.value;
  submit();
}
</script>

<template>
  <div v-if="sendsEmail" ref="root" class="stack small">
    <EmailConfirmation
      v-if="needsCode"
      v-model="address"
      :event-id="eventId"
      :submit-label="t(wantsAlert ? 'saleAlert.request' : 'saleAlert.cancel')"
      @confirmed="submit"
    />
    <button v-else type="button" class="button" :aria-disabled="isLoading" @click="toggle">
      <AppIcon name="bell" />{{ t(isRequested ? "saleAlert.cancel" : "saleAlert.request") }}
    </button>
    <VerifyEmail v-if="needsVerification(error)" @retry="submit" />
    <p :class="isRequested ? 'notice' : 'quiet small'" role="status">
      {{ t(isRequested ? "saleAlert.active" : "saleAlert.hint") }}
    </p>
  </div>
</template>
