<script setup lang="ts">
/** The organizers whose emails the user has agreed to, each with a button to unsubscribe. */
import { useMutation, useQuery } from "@pinia/colada";
import { useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { userId } from "@/users/session";

const heading = useTemplateRef("heading");
const query = useQuery({
  key: () => ["email subscriptions", userId.value],
  query: () => {
    const params = { path: { user_id: userId.value } };
    return body(ticketing.GET("/users/{user_id}/subscriptions", { params }));
  },
  staleTime: 0,
});
const { mutate: unsubscribe } = useMutation({
  mutation: (contactId: string) => {
    const params = { path: { user_id: userId.value, contact_id: contactId } };
    return body(ticketing.DELETE("/users/{user_id}/subscriptions/{contact_id}", { params }));
  },
  onSuccess: () => {
    showToast(t("subscriptions.ended"));
    // The focused button is about to be removed.
    heading.value?.focus();
  },
  onError: (error) => showSaveError(error),
  onSettled: () => query.refetch(),
});
</script>

<template>
  <div class="stack">
    <h3 ref="heading" tabindex="-1">{{ t("subscriptions.title") }}</h3>
    <QueryResult v-slot="{ data }" :query="query">
      <ul v-if="data.items.length" class="stack">
        <li v-for="item in data.items" :key="item.id" class="row apart">
          <div class="details">
            <p class="strong">{{ item.organizationName || t("subscriptions.unnamed") }}</p>
            <p class="quiet small">
              {{ item.email }} · {{ t(`audience.source.${item.consent.source}`) }} ·
              {{ formatDateTime(item.consent.at) }}
            </p>
          </div>
          <button type="button" class="button" @click="unsubscribe(item.id)">
            {{ t("subscriptions.unsubscribe") }}
            <span class="unseen">{{ item.organizationName }}</span>
          </button>
        </li>
      </ul>
      <p v-else class="quiet">{{ t("subscriptions.none") }}</p>
    </QueryResult>
  </div>
</template>

<style scoped>
.details {
  flex: 1 1 12rem;
  overflow-wrap: anywhere;
}
</style>
