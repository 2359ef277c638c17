<script setup lang="ts">
/** Confirms a new email address. The link works only in the account that requested the change. */
import { useMutation } from "@pinia/colada";
import { computed } from "vue";
import { body, users } from "@/api/client";
import { ApiError } from "@/api/errors";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t, tOr } from "@/kit/language";
import { moderationError } from "@/moderation/errors";
import { useLinkToken } from "@/site/linkToken";
import { session, signOut, userId } from "@/users/session";

const { token } = useLinkToken("email-change");

const { mutate, data, error, isLoading } = useMutation({
  mutation: () => {
    const options = { params: { path: { user_id: userId.value } }, body: { token: token.value } };
    return body(users.POST("/{user_id}/email-change/confirmation", options));
  },
  // The change has ended every session of the account.
  onSuccess: () => signOut(),
});
const problem = computed(() => {
  const code = error.value instanceof ApiError ? error.value.code : "";
  const fallback = moderationError(error.value) || t("problem.generic");
  return error.value && tOr(`emailChange.error.${code}`, fallback);
});
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('emailChange.title')" />
    <div v-if="data" class="panel stack">
      <p role="status">{{ t("emailChange.done", { email: data.email }) }}</p>
      <p>
        <RouterLink :to="{ name: 'signIn' }" class="button main">{{ t("signIn") }}</RouterLink>
      </p>
    </div>
    <div v-else-if="session || isLoading" class="panel stack">
      <p>{{ t("emailChange.confirmHint", { email: session?.account.email ?? "" }) }}</p>
      <p v-if="problem" class="notice bad" role="alert">{{ problem }}</p>
      <p>
        <button
          type="button"
          class="button main"
          :aria-disabled="isLoading"
          @click="!isLoading && mutate()"
        >
          {{ t("emailChange.confirm") }}
        </button>
      </p>
    </div>
    <div v-else class="panel stack">
      <p>{{ t("emailChange.signInFirst") }}</p>
      <p>
        <RouterLink :to="{ name: 'signIn', query: { next: $route.path } }" class="button main">
          {{ t("signIn") }}
        </RouterLink>
      </p>
    </div>
  </div>
</template>

<style scoped>
.panel {
  overflow-wrap: anywhere;
}
</style>
