<script setup lang="ts">
/** Refunds all tickets of a completed event, after a confirmation. */
import { ref } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { useRefundAll } from "@/ticketing/sales/sales";
import PayoutWarning from "@/workspace/payouts/PayoutWarning.vue";

const { eventId } = defineProps<{ eventId: string }>();

const isOpen = ref(false);
const { mutate, status } = useRefundAll(eventId);

function refund(): void {
  mutate();
  isOpen.value = false;
}
</script>

<template>
  <div class="stack small">
    <p v-if="status === 'success'">{{ t("ticketing.refundAllStarted") }}</p>
    <p v-else>
      <button type="button" class="button" @click="isOpen = true">
        {{ t("ticketing.refundAll") }}
      </button>
    </p>
    <ModalDialog v-model="isOpen" :title="t('ticketing.refundAll')">
      <p>{{ t("ticketing.refundAllWarning") }}</p>
      <PayoutWarning v-slot="{ isChecking }" :event-id="eventId"
        ><p>
          <button type="button" class="button danger" :disabled="isChecking" @click="refund">
            {{ t("ticketing.refundAll") }}
          </button>
        </p></PayoutWarning
      >
    </ModalDialog>
  </div>
</template>
