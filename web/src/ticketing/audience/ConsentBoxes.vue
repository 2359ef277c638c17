<script setup lang="ts">
/** One checkbox for each host of an event. The server supplies and records the wording. */
import { useQuery } from "@pinia/colada";
import { computed, nextTick, onUnmounted, ref, watch, watchEffect } from "vue";
import { body, ticketing } from "@/api/client";
import { language, t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { loadTicks, optIns, saveTicks } from "@/ticketing/audience/optIns";
import { checkoutErrorMessage } from "@/ticketing/buying/errors";
import { currentHold, resumePayment } from "@/ticketing/buying/purchase";
import { hasVerifiedEmail, userId } from "@/users/session";

const { eventId } = defineProps<{ eventId: string }>();

// The checkout works without the checkboxes, so a failed request shows no error.
const { data } = useQuery({
  key: () => ["consent requests", eventId, language.value],
  query: () => {
    const params = { path: { event_id: eventId }, query: { wordingLanguage: language.value } };
    return body(ticketing.GET("/events/{event_id}/consent-requests", { params }));
  },
  staleTime: Infinity,
});
const requests = computed(() => data.value?.items ?? []);
// An account's unverified address may be another person's.
const isUnverified = computed(() => userId.value !== "" && !hasVerifiedEmail.value);
const tickedIds = ref(loadTicks(eventId) ?? currentHold(eventId)?.optInIds ?? []);

watchEffect(() => {
  optIns.value = requests.value.filter(
    ({ organizationId }) => !isUnverified.value && tickedIds.value.includes(organizationId),
  );
});
// The device's next user must decide for themselves.
watch(userId, (id) => id || (tickedIds.value = []));
watch([tickedIds, userId], () => saveTicks(eventId, tickedIds.value));
onUnmounted(() => (optIns.value = []));

let update = Promise.resolve();

/** Sends a change to the unpaid order, because the Forward button also opens its payment page. */
function updateOrder(): void {
  update = update
    .then(async () => {
      await nextTick();
      const hold = currentHold(eventId);
      if (hold) await resumePayment(eventId, hold);
    })
    .catch((error: unknown) => showToast(checkoutErrorMessage(error as Error), "bad"));
}
</script>

<template>
  <div v-if="requests.length" class="stack small">
    <label v-for="request in requests" :key="request.organizationId" class="small">
      <input
        v-model="tickedIds"
        type="checkbox"
        :value="request.organizationId"
        @change="updateOrder"
      />
      <span>{{ request.wording }}</span>
    </label>
    <p v-if="isUnverified && tickedIds.length" class="notice small" role="status">
      {{ t("subscriptions.verifyFirst") }}
    </p>
    <p v-else-if="!userId && tickedIds.length" class="quiet small" role="status">
      {{ t("subscriptions.signInAgain") }}
    </p>
  </div>
</template>

<style scoped>
label {
  display: flex;
  gap: 0.75rem;
  align-items: center;
  min-block-size: 2.75rem;
  overflow-wrap: anywhere;
}

input {
  flex: none;
}
</style>
