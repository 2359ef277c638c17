<script setup lang="ts">
/** Deletes a draft or cancels a published event, after a confirmation. */
import { ref, watch } from "vue";
import { ApiError } from "@/api/errors";
import { useRemoveEvent } from "@/events/editor/actions/removal";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { useSoldCount } from "@/ticketing/queries";

const { id, isDraft } = defineProps<{ id: string; isDraft: boolean }>();
const emit = defineEmits<{ removed: [] }>();

const isConfirming = ref(false);
const mayBeCancelled = ref(false);
const { mutateAsync, isLoading } = useRemoveEvent();
const { sold, refetch } = useSoldCount(() => id);
watch(isConfirming, (isOpen) => isOpen && void refetch());

async function remove(): Promise<void> {
  if (isLoading.value) return;
  try {
    await mutateAsync({ id, isPublished: !isDraft });
    showToast(t(isDraft ? "editor.deleted" : "editor.cancelled"));
    isConfirming.value = false;
    emit("removed");
  } catch (error) {
    const isConflict = error instanceof ApiError && error.status === 409;
    isConfirming.value = !isConflict;
    mayBeCancelled.value ||= !isDraft && error instanceof ApiError && error.isOutcomeUnknown;
    if (mayBeCancelled.value && !isConflict) return showToast(t("editor.maybeCancelled"), "bad");
    showSaveError(error, isConflict ? "editor.notRemoved" : "problem.notSaved");
  }
}
</script>

<template>
  <button type="button" class="button danger" @click="isConfirming = true">
    {{ t(isDraft ? "editor.delete" : "editor.cancel") }}
  </button>
  <ModalDialog
    v-model="isConfirming"
    :title="t(isDraft ? 'editor.deleteTitle' : 'editor.cancelTitle')"
  >
    <p>{{ isDraft ? t("editor.deleteHint") : t("editor.cancelHint", { sold: sold() }) }}</p>
    <p class="row">
      <button type="button" class="button danger" :aria-disabled="isLoading" @click="remove">
        {{ t(isDraft ? "editor.delete" : "editor.cancel") }}
      </button>
      <button v-if="!mayBeCancelled" type="button" class="button" @click="isConfirming = false">
        {{ t("editor.keep") }}
      </button>
    </p>
  </ModalDialog>
</template>
