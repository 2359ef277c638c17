<script setup lang="ts">
/** Prompts for the credentials that a sensitive request needs. */
import { computed } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import SecondFactorPrompt from "@/users/security/SecondFactorPrompt.vue";
import StepUpForm from "@/users/security/StepUpForm.vue";
import type { Challenge } from "@/users/stepUp";

const { type, end } = defineProps<{ type: Challenge; end: (isMet: boolean) => void }>();
const isOpen = computed({ get: () => true, set: () => end(false) });
</script>

<template>
  <ModalDialog
    v-model="isOpen"
    :title="t(type === 'step-up' ? 'security.confirm' : 'security.required')"
  >
    <StepUpForm v-if="type === 'step-up'" @confirmed="end(true)" />
    <SecondFactorPrompt v-else :after-sign-in="() => end(true)" @leave="end(false)" />
  </ModalDialog>
</template>
