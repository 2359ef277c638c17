<script setup lang="ts">
/** Blocks a user after a confirmation, or unblocks the user. Hidden from visitors. */
import { ref } from "vue";
import { useRelationship, useRelationshipChange } from "@/interactions/people/relationships";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useUser } from "@/users/queries";
import { userId as ownId } from "@/users/session";

const { userId } = defineProps<{ userId: string }>();

const isConfirming = ref(false);
const { data: user } = useUser(() => userId);
const { data: isBlocking } = useRelationship("blocks", () => userId);
const { mutateAsync } = useRelationshipChange("blocks");

async function setBlocked(shouldBlock: boolean): Promise<void> {
  isConfirming.value = false;
  const name = user.value?.profile.name ?? "";
  const result = await mutateAsync({ otherId: userId, isActive: shouldBlock }).catch(() => null);
  if (result)
    showToast(t(shouldBlock ? "interactions.blocked" : "interactions.unblocked", { name }));
}
</script>

<template>
  <template v-if="ownId && userId !== ownId">
    <button
      type="button"
      class="button"
      @click="isBlocking ? setBlocked(false) : (isConfirming = true)"
    >
      {{ t(isBlocking ? "interactions.unblock" : "interactions.block") }}
    </button>
    <ModalDialog
      v-model="isConfirming"
      :title="t('interactions.blockTitle', { name: user?.profile.name ?? '' })"
    >
      <p>{{ t("interactions.blockWarning") }}</p>
      <p class="row">
        <button type="button" class="button danger" @click="setBlocked(true)">
          {{ t("interactions.block") }}
        </button>
        <button type="button" class="button" @click="isConfirming = false">
          {{ t("interactions.blockCancel") }}
        </button>
      </p>
    </ModalDialog>
  </template>
</template>
