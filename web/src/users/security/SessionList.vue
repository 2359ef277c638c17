<script setup lang="ts">
/** The devices on which the user is signed in, with buttons to sign them out. */
import { useMutation, useQuery } from "@pinia/colada";
import { body, users } from "@/api/client";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { deviceName } from "@/users/security/deviceName";
import { userId } from "@/users/session";

const sessions = useQuery({
  key: () => ["users", userId.value, "sessions"],
  query: async () => (await body(users.GET("/security/sessions"))).items,
  staleTime: 0,
});
const name = (userAgent: string) => deviceName(userAgent) || t("security.unknownDevice");

const { mutate: end, isLoading } = useMutation({
  /** Ends one session, or all others if the ID is empty. */
  mutation: (id: string) =>
    body(
      id
        ? users.DELETE("/security/sessions/{session_id}", { params: { path: { session_id: id } } })
        : users.DELETE("/security/sessions"),
    ),
  onSuccess: () => showToast(t("security.signedOut")),
  onError: (error) => showSaveError(error),
  onSettled: () => sessions.refetch(),
});
</script>

<template>
  <div class="stack">
    <h3>{{ t("security.sessions") }}</h3>
    <QueryResult v-slot="{ data }" :query="sessions">
      <ul class="stack small">
        <li v-for="item in data" :key="item.id" class="row apart">
          <div>
            <p class="strong">{{ name(item.userAgent) }}</p>
            <p class="quiet">{{ formatDateTime(item.startedAt) }} · {{ item.ipAddress }}</p>
          </div>
          <p v-if="item.isCurrent" class="quiet">{{ t("security.thisDevice") }}</p>
          <button
            v-else
            type="button"
            class="button"
            :aria-label="t('security.endNamed', { name: name(item.userAgent) })"
            :aria-disabled="isLoading"
            @click="end(item.id)"
          >
            {{ t("security.end") }}
          </button>
        </li>
      </ul>
      <p v-if="data.length > 1">
        <button type="button" class="button" :aria-disabled="isLoading" @click="end('')">
          {{ t("security.endOthers") }}
        </button>
      </p>
    </QueryResult>
  </div>
</template>
