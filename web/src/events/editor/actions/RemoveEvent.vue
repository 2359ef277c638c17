<script setup lang="ts">
/** Deletes a draft or cancels a public event, after saying what follows from it. */
import { ref, watch } from "vue";
import { Failure } from "@/api/failure";
import { useRemoval } from "@/events/editor/actions/removal";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { useSold } from "@/ticketing/queries";

const { id, isDraft } = defineProps<{ id: string; isDraft: boolean }>();
const emit = defineEmits<{ removed: [] }>();

const isAsking = ref(false);
const mayBeCancelled = ref(false);
const { mutateAsync, isLoading } = useRemoval();
const { sold, refetch } = useSold(() => id);
watch(isAsking, (asking) => asking && void refetch());

async function remove(): Promise<void> {
  if (isLoading.value) return;
  try {
    await mutateAsync({ id, isPublished: !isDraft });
    tell(t(isDraft ? "editor.deleted" : "editor.cancelled"));
    isAsking.value = false;
    emit("removed");
  } catch (error) {
    const isOther = error instanceof Failure && error.status === 409;
    isAsking.value = !isOther;
    mayBeCancelled.value ||= !isDraft && error instanceof Failure && error.isInDoubt;
    if (mayBeCancelled.value && !isOther) return tell(t("editor.maybeCancelled"), "bad");
    tell(t(isOther ? "editor.notRemoved" : "problem.notSaved"), "bad");
  }
}
</script>

<template>
  <button type="button" class="button danger" @click="isAsking = true">
    {{ t(isDraft ? "editor.delete" : "editor.cancel") }}
  </button>
  <ModalDialog v-model="isAsking" :title="t(isDraft ? 'editor.deleteTitle' : 'editor.cancelTitle')">
    <p>{{ isDraft ? t("editor.deleteHint") : t("editor.cancelHint", { sold: sold() }) }}</p>
    <p class="row">
      <button type="button" class="button danger" :aria-disabled="isLoading" @click="remove">
        {{ t(isDraft ? "editor.delete" : "editor.cancel") }}
      </button>
      <button v-if="!mayBeCancelled" type="button" class="button" @click="isAsking = false">
        {{ t("editor.keep") }}
      </button>
    </p>
  </ModalDialog>
</template>
