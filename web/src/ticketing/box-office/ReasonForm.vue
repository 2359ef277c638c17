<script setup lang="ts">
/** Asks for the reason of a void or of a free admission. The slot describes its subject. */
import { ref } from "vue";
import { t } from "@/kit/language";
import TextField from "@/ticketing/box-office/TextField.vue";

defineProps<{ action: string }>();
const emit = defineEmits<{ confirm: [reason: string] }>();

const reason = ref("");
</script>

<template>
  <form class="stack" @submit.prevent="emit('confirm', reason)">
    <slot />
    <TextField v-model="reason" :label="t('till.reason')" :max-length="200" />
    <button class="button main">{{ action }}</button>
  </form>
</template>
