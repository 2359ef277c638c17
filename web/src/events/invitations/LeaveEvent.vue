<script setup lang="ts">
/** Lets a collaborator leave an event, after a confirmation. */
import { ref } from "vue";
import { useCollaboration } from "@/events/invitations/invitations";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";

const { eventId } = defineProps<{ eventId: string }>();

const isOpen = ref(false);
const { mutate } = useCollaboration("left");

function leave(): void {
  mutate(eventId);
  isOpen.value = false;
}
</script>

<template>
  <button type="button" class="button" @click="isOpen = true">{{ t("invitations.leave") }}</button>
  <ModalDialog v-model="isOpen" :title="t('invitations.leave')">
    <p>{{ t("invitations.leaveHint") }}</p>
    <p>
      <button type="button" class="button danger" @click="leave">
        {{ t("invitations.leave") }}
      </button>
    </p>
  </ModalDialog>
</template>
