<script setup lang="ts">
/** Creates, copies and revokes the URL of the user's calendar feed. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { body, events } from "@/api/client";
import { copyLink } from "@/kit/clipboard";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { calendarKey, useCalendarUrl } from "@/users/settings/calendar";

const cache = useQueryCache();
const feedUrl = useCalendarUrl();

const { mutate, isLoading } = useMutation({
  mutation: async (isEnabled: boolean) => {
    if (isEnabled) return (await body(events.POST("/calendar"))).url;
    await body(events.DELETE("/calendar"));
    return "";
  },
  onSuccess: (url) => {
    cache.setQueryData(calendarKey(), url);
    showToast(t(url ? "users.calendarCreated" : "users.calendarRevoked"));
  },
  onError: (error) => showSaveError(error),
});
</script>

<template>
  <div class="stack">
    <h3>{{ t("users.calendar") }}</h3>
    <p class="quiet">{{ t("users.calendarHint") }}</p>
    <QueryResult v-slot="{ data }" :query="feedUrl">
      <input v-if="data" :value="data" :aria-label="t('users.calendar')" readonly />
      <p class="row small">
        <button v-if="data" type="button" class="button main" @click="copyLink(data)">
          {{ t("users.copy") }}
        </button>
        <button type="button" class="button" :aria-disabled="isLoading" @click="mutate(true)">
          {{ t(data ? "users.calendarRenew" : "users.calendarCreate") }}
        </button>
        <button v-if="data" type="button" class="button danger" @click="mutate(false)">
          {{ t("users.calendarRevoke") }}
        </button>
      </p>
    </QueryResult>
  </div>
</template>
