<script setup lang="ts">
/** Whether others see what one likes and where one was. */
import { body, interactions } from "@/api/client";
import LoadedData from "@/kit/components/LoadedData.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";
import { useSetting } from "@/api/settings";

const SETTINGS = ["hidesLikes", "hidesAttendance", "showsFutureAttendance"] as const;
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
    <LoadedData v-slot="{ data }" :query="query">
      <label v-for="name in SETTINGS" :key="name" class="row small">
        <input
          type="checkbox"
          :checked="data[name]"
          :disabled="name === 'showsFutureAttendance' && data.hidesAttendance"
          @change="change(name, !data[name])"
        />
        {{ t(`users.${name}`) }}
      </label>
    </LoadedData>
    <p class="quiet small">{{ t("users.hidesHint") }}</p>
  </div>
</template>

<style scoped>
label {
  min-block-size: 2.75rem;
}
</style>
