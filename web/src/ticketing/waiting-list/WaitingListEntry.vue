<script setup lang="ts">
/** The user's place on a waiting list, or their offer. The slot holds a heading. */
import { useMutation } from "@pinia/colada";
import { computed, ref } from "vue";
import { useRoute } from "vue-router";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { typeName } from "@/ticketing/offers";
import { requestErrorMessage } from "@/ticketing/requestErrors";
import { useWaitingListChanges } from "@/ticketing/waiting-list/queries";
import type { Entry } from "@/ticketing/waiting-list/rules";

// `afterLeave` is a prop, because the entry is already unmounted then and cannot emit an event.
const { entry, afterLeave } = defineProps<{ entry: Entry; afterLeave: () => void }>();

const route = useRoute();
const isConfirming = ref(false);
const isOffer = computed(() => entry.status === "offered");
const leaveLabel = computed(() => t(isOffer.value ? "waitingList.decline" : "waitingList.leave"));
const warning = computed(() => {
  if (entry.partySize) return t("waitingList.declineSmallerWarning");
  if (entry.isFirstChance) return t("waitingList.leaveFirstChanceWarning");
  return t(isOffer.value ? "waitingList.declineWarning" : "waitingList.leaveWarning");
});
const { leave, decline } = useWaitingListChanges();
const { mutate, isLoading } = useMutation({
  mutation: async () => {
    const keepsPlace = Boolean(entry.partySize);
    await (keepsPlace ? decline : leave)(entry);
    return keepsPlace;
  },
  onSuccess: (keepsPlace) => {
    showToast(t(keepsPlace ? "waitingList.declined" : "waitingList.left"));
    afterLeave();
  },
  onError: (error) => showToast(requestErrorMessage("waitingList", error), "bad"),
});

function confirm(): void {
  isConfirming.value = false;
  if (!isLoading.value) mutate();
}
</script>

<template>
  <div class="notice stack small" :class="{ good: isOffer }">
    <slot />
    <p class="strong">
      {{
        isOffer
          ? t("waitingList.offer", { count: entry.quantity })
          : t("waitingList.position", { position: entry.position ?? 1 })
      }}
    </p>
    <p class="quiet small">{{ entry.quantity }} × {{ typeName(entry.type) }}</p>
    <p v-if="entry.partySize">{{ t("waitingList.smallerOffer", { count: entry.partySize }) }}</p>
    <p v-if="entry.isFirstChance" class="small">{{ t("waitingList.firstChance") }}</p>
    <p v-if="isOffer && entry.offerExpiresAt">
      {{ t("waitingList.deadline", { moment: formatDateTime(entry.offerExpiresAt) }) }}
    </p>
    <p v-else class="small">{{ t("waitingList.waitingHint") }}</p>
    <p class="row small">
      <RouterLink
        v-if="isOffer && route.name !== 'checkout'"
        :to="{ name: 'checkout', params: { id: entry.eventId } }"
        class="button main"
      >
        {{ t("waitingList.checkout") }}
      </RouterLink>
      <button type="button" class="button" :aria-disabled="isLoading" @click="isConfirming = true">
        {{ leaveLabel }}
      </button>
    </p>
    <ModalDialog v-model="isConfirming" :title="leaveLabel">
      <p>{{ warning }}</p>
      <p>
        <button type="button" class="button danger" @click="confirm">{{ leaveLabel }}</button>
      </p>
    </ModalDialog>
  </div>
</template>

<style scoped>
.notice {
  overflow-wrap: anywhere;
}
</style>
