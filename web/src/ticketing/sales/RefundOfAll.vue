<script setup lang="ts">
/** Pays back everybody whose night was cancelled or broken off, once that is confirmed. */
import { ref } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { useRefundOfAll } from "@/ticketing/sales/sales";

const { eventId, isDue } = defineProps<{ eventId: string; isDue?: boolean }>();

const isOpen = ref(false);
const { mutate, status } = useRefundOfAll(eventId);

function refund(): void {
  mutate();
  isOpen.value = false;
}
</script>

<template>
  <div :class="['stack', 'small', { notice: isDue }]">
    <p v-if="status === 'success'">{{ t("ticketing.refundBegun") }}</p>
    <p v-else-if="isDue">{{ t("ticketing.refundDue") }}</p>
    <p v-if="status !== 'success'">
      <button type="button" :class="['button', { danger: isDue }]" @click="isOpen = true">
        {{ t("ticketing.refundAll") }}
      </button>
    </p>
    <ModalDialog v-model="isOpen" :title="t('ticketing.refundAll')">
      <p>{{ t("ticketing.refundSure") }}</p>
      <p>
        <button type="button" class="button danger" @click="refund">
          {{ t("ticketing.refundAll") }}
        </button>
      </p>
    </ModalDialog>
  </div>
</template>
