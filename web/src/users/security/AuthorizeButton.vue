<script setup lang="ts">
/** Leaves for Keycloak's sign-in page, and returns to the current page afterwards. */
import { useMutation } from "@pinia/colada";
import { useRoute } from "vue-router";
import { showSaveError } from "@/moderation/errors";
import { authorize, type AddedFactor } from "@/users/security/authorization";

const { username, add = undefined } = defineProps<{ username: string; add?: AddedFactor }>();
const route = useRoute();
const { mutate, isLoading } = useMutation({
  mutation: () => authorize(route.fullPath, username, add),
  onError: (error) => showSaveError(error, "problem.generic"),
});
</script>

<template>
  <button type="button" class="button" :aria-disabled="isLoading" @click="mutate()">
    <slot />
  </button>
</template>
