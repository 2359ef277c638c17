<script setup lang="ts">
/** The answers for one ticket or, without `ticketId`, for the order itself. */
import { computed } from "vue";
import { t } from "@/kit/language";
import type { AnswerValue } from "@/ticketing/questions/answers";
import type { Order } from "@/ticketing/types";

const { order, ticketId = undefined } = defineProps<{ order: Order; ticketId?: string }>();

const answers = computed(() => order.answers?.filter((answer) => answer.ticketId === ticketId));

function text(value: AnswerValue): string {
  return typeof value === "string" ? value : t(value ? "questions.yes" : "questions.no");
}
</script>

<template>
  <dl v-if="answers?.length" class="small">
    <div v-for="{ question, value } in answers" :key="question">
      <dt class="quiet">{{ question }}</dt>
      <dd>{{ text(value) }}</dd>
    </div>
  </dl>
</template>

<style scoped>
div {
  margin-block-start: 0.25rem;
  overflow-wrap: anywhere;
}
</style>
