<script setup lang="ts">
/** Refunds one attendee's ticket, after a confirmation. */
import { computed } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { useRefund, type Attendee } from "@/ticketing/sales/sales";
import PayoutWarning from "@/workspace/payouts/PayoutWarning.vue";

const { eventId } = defineProps<{ eventId: string }>();
const attendee = defineModel<Attendee>();
const { mutate } = useRefund();

const isOpen = computed({
  get: () => attendee.value !== undefined,
  set: (open) => {
    if (!open) attendee.value = undefined;
  },
});
const title = computed(() =>
  t("ticketing.refundOne", { name: attendee.value?.attendeeName ?? "" }),
);

function refund(): void {
  if (attendee.value) mutate(attendee.value);
  isOpen.value = false;
}
</script>

<template>
  <ModalDialog v-model="isOpen" :title="title">
    <template v-if="attendee">
      <p v-if="attendee.price">
        {{
          t("ticketing.refundOneWarning", {
            money: formatMoney(attendee.price.amount, attendee.price.currency),
          })
        }}
      </p>
      <p v-if="attendee.isTransferred" class="notice">{{ t("orders.refundGoesToPayer") }}</p>
      <PayoutWarning v-slot="{ isChecking }" :event-id="eventId"
        ><p>
          <button type="button" class="button danger" :disabled="isChecking" @click="refund">
            {{ t("ticketing.refund") }}
          </button>
        </p></PayoutWarning
      >
    </template>
  </ModalDialog>
</template>
