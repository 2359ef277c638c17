<script setup lang="ts">
/** Joins the waiting list of one ticket type. */
import { useMutation } from "@pinia/colada";
import { ref } from "vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useConfirmedAddress } from "@/ticketing/guest-checkout/confirmedAddress";
import EmailConfirmation from "@/ticketing/guest-checkout/EmailConfirmation.vue";
import { typeName } from "@/ticketing/offers";
import { requestErrorMessage } from "@/ticketing/requestErrors";
import type { TicketType } from "@/ticketing/types";
import { useWaitingListChanges } from "@/ticketing/waiting-list/queries";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

// `afterJoin` is a prop, because the form is already unmounted then and cannot emit an event.
const { type, max, afterJoin } = defineProps<{
  type: TicketType;
  max: number;
  afterJoin: () => void;
}>();

const quantity = ref(1);
const { join } = useWaitingListChanges();
const { address, needsCode, send } = useConfirmedAddress();
const { mutate, error, isLoading } = useMutation({
  mutation: () => send((headers) => join(type.id, quantity.value, headers)),
  onSuccess: (entry) => {
    if (!entry) return;
    showToast(t("waitingList.joined"));
    afterJoin();
  },
  // Use a toast, because the form disappears if the tickets are on sale again.
  onError: (failure) => {
    if (!needsVerification(failure)) showToast(requestErrorMessage("waitingList", failure), "bad");
  },
});

function submit(): void {
  if (!isLoading.value) mutate();
}
</script>

<template>
  <form class="stack small" @submit.prevent="submit">
    <label class="row apart">
      <span class="strong">{{ typeName(type.type) }}</span>
      <select
        v-model="quantity"
        :aria-label="t('waitingList.quantity', { type: typeName(type.type) })"
      >
        <option v-for="count in max" :key="count" :value="count">
          {{ t("orders.ticketCount", { count }) }}
        </option>
      </select>
    </label>
    <VerifyEmail v-if="needsVerification(error)" @retry="submit" />
    <button v-if="!needsCode" type="submit" class="button main" :aria-disabled="isLoading">
      {{ t("waitingList.join") }}<span class="unseen">: {{ typeName(type.type) }}</span>
    </button>
  </form>
  <EmailConfirmation
    v-if="needsCode"
    v-model="address"
    :submit-label="t('waitingList.join')"
    @confirmed="submit"
  />
</template>

<style scoped>
label {
  overflow-wrap: anywhere;
}

select {
  inline-size: auto;
}
</style>
