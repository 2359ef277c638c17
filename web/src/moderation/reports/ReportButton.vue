<script setup lang="ts">
/** Opens the report dialog. A compact button shows only the icon. */
import { computed, ref } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import type { TargetType } from "@/moderation/labels";
import ReportForm from "@/moderation/reports/ReportForm.vue";

const {
  targetType,
  targetId,
  compact = false,
  title = "",
  explanation = "",
} = defineProps<{
  targetType: TargetType;
  targetId: string;
  compact?: boolean;
  title?: string;
  explanation?: string;
}>();

const isOpen = ref(false);
// Long lists have a button for each item, so the dialog is created on first use.
const wasOpened = ref(false);
const label = computed(() => title || t(`reporting.open.${targetType}`));

function open(): void {
  isOpen.value = true;
  wasOpened.value = true;
}
</script>

<template>
  <button
    v-if="compact"
    type="button"
    class="button plain compact"
    :aria-label="label"
    :title="label"
    @click="open"
  >
    <AppIcon name="flag" />
  </button>
  <button v-else type="button" class="button plain" @click="open">
    <AppIcon name="flag" />{{ label }}
  </button>
  <!-- Inside the chat log, screen readers would announce the form as a new message. -->
  <Teleport v-if="wasOpened" to="body">
    <ModalDialog v-model="isOpen" :title="label">
      <ReportForm :target-type="targetType" :target-id="targetId" :explanation="explanation" />
    </ModalDialog>
  </Teleport>
</template>

<style scoped>
.button {
  color: var(--quiet);
}

.button.compact {
  inline-size: 1.75rem;
  min-block-size: 1.75rem;
  padding: 0;
}

.compact svg {
  inline-size: 1.1rem;
  block-size: 1.1rem;
}
</style>
