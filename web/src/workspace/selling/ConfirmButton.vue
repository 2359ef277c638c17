<script setup lang="ts">
/** A button for a destructive action on a named subject. It emits `confirm` after a confirmation. */
import { ref } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";

const { label, subject, warning } = defineProps<{
  label: string;
  subject: string;
  warning: string;
}>();
const emit = defineEmits<{ confirm: [] }>();

const isOpen = ref(false);

function confirm(): void {
  isOpen.value = false;
  emit("confirm");
}
</script>

<template>
  <button type="button" class="button plain" @click="isOpen = true">
    {{ label }} <span class="unseen">{{ subject }}</span>
  </button>
  <ModalDialog v-model="isOpen" :title="subject">
    <p>{{ warning }}</p>
    <p>
      <button type="button" class="button danger" @click="confirm">{{ label }}</button>
    </p>
  </ModalDialog>
</template>
