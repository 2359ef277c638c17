<script setup lang="ts">
/** Shows a lead which barred people have tickets, also if another device has admitted them. */
import { computed, ref } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import BarredTickets from "@/ticketing/check-in/BarredTickets.vue";
import type { BarredTicket } from "@/ticketing/scanner/protocol";

const { tickets } = defineProps<{ tickets: BarredTicket[] }>();

const isOpen = ref(false);
const checkedIn = computed(() => tickets.filter(({ isCheckedIn }) => isCheckedIn).length);
</script>

<template>
  <button type="button" :class="['button', { danger: checkedIn }]" @click="isOpen = true">
    {{ t("barred.notice", { count: tickets.length, checkedIn }) }}
  </button>
  <ModalDialog v-model="isOpen" :title="t('barred.tickets')">
    <BarredTickets :tickets="tickets" />
  </ModalDialog>
</template>
