<script setup lang="ts">
/** Controls who sees the user's likes and attendance, and whether the user is suggested. */
import { body, interactions } from "@/api/client";
import { useSetting } from "@/api/settings";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { isOrganization, userId } from "@/users/session";

const SETTINGS = [
  "hidesLikes",
  "hidesAttendance",
  "showsFutureAttendance",
  "hidesFromSuggestions",
] as const;
// Only members are suggested.
const names = SETTINGS.filter((name) => name !== "hidesFromSuggestions" || !isOrganization.value);
const params = { path: { user_id: userId.value } };
const { query, update } = useSetting(
  () => ["users", userId.value, "privacy"],
  () => body(interactions.GET("/users/{user_id}/privacy", { params })),
  (privacy) => body(interactions.PUT("/users/{user_id}/privacy", { params, body: privacy })),
);

function change(name: (typeof SETTINGS)[number], isOn: boolean): void {
  update((privacy) => ({ ...privacy, [name]: isOn }));
}
</script>

<template>
  <div class="stack">
    <QueryResult v-slot="{ data }" :query="query">
      <label v-for="name in names" :key="name" class="row small">
        <input
          type="checkbox"
          :checked="data[name] ?? false"
          :disabled="name === 'showsFutureAttendance' && data.hidesAttendance"
          @change="change(name, !data[name])"
        />
        {{ t(`users.${name}`) }}
      </label>
    </QueryResult>
    <p class="quiet small">{{ t("users.hidesHint") }}</p>
  </div>
</template>

<style scoped>
label {
  min-block-size: 2.75rem;
}
</style>
