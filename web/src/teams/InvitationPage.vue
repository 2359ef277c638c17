<script setup lang="ts">
/** Accepts an invitation to a team, with sign-in or sign-up. The token is in the URL fragment. */
import { useMutation, useQuery } from "@pinia/colada";
import { computed, ref, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import { body, users } from "@/api/client";
import { ApiError } from "@/api/errors";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, tOr } from "@/kit/language";
import { tabStorage } from "@/kit/storage";
import { formatDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { moderationError } from "@/moderation/errors";
import { selectTeam } from "@/teams/memberships";
import { describeAccess, roleHint } from "@/teams/roles";
import { hasVerifiedEmail, refreshAccessToken, session, signOut } from "@/users/session";
import QuickSignUpForm from "@/users/sign-in/QuickSignUpForm.vue";
import SignInForm from "@/users/sign-in/SignInForm.vue";
import UserAvatar from "@/users/UserAvatar.vue";

const STORAGE_KEY = "team-invitation";

const route = useRoute();
const router = useRouter();
const token = ref(tabStorage.getItem(STORAGE_KEY) ?? "");

// Move the token to storage. In the sign-in page's `next` parameter, it would reach server logs.
watch(
  () => route.hash,
  (hash) => {
    if (!hash || hash === "#content") return;
    token.value = hash.slice(1);
    tabStorage.setItem(STORAGE_KEY, token.value);
    void router.replace({ hash: "" });
  },
  { immediate: true },
);

const invitation = useQuery({
  key: () => ["team invitation", token.value],
  query: async () => {
    if (!token.value) return null;
    try {
      return await body(users.POST("/invitations/preview", { body: { token: token.value } }));
    } catch (error) {
      if (error instanceof ApiError && [400, 404].includes(error.status)) return null;
      throw error;
    }
  },
  staleTime: 0,
});
const isOtherAccount = computed(
  () => session.value?.account.email?.toLowerCase() !== invitation.data.value?.email.toLowerCase(),
);

const {
  mutate: accept,
  error,
  isLoading,
} = useMutation({
  mutation: () => body(users.POST("/invitations/acceptance", { body: { token: token.value } })),
  onSuccess: async (membership) => {
    tabStorage.removeItem(STORAGE_KEY);
    // Accepting has verified the address, and services read that from the access token.
    if (!hasVerifiedEmail.value) await refreshAccessToken().catch(() => undefined);
    selectTeam(membership);
    showToast(t("teams.joined", { name: membership.name }));
    await router.replace({ name: "dashboard" });
  },
});
const problem = computed(() => {
  const code = error.value instanceof ApiError ? error.value.code : "";
  return (
    error.value &&
    tOr(`teams.acceptError.${code}`, moderationError(error.value) || t("problem.generic"))
  );
});

async function switchAccount(): Promise<void> {
  await signOut();
  // Signing out clears sessionStorage.
  tabStorage.setItem(STORAGE_KEY, token.value);
}
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('teams.invitation')" />
    <QueryResult v-slot="{ data }" :query="invitation">
      <div v-if="data" class="panel stack">
        <UserAvatar :url="data.avatar" :size="64" />
        <h2>{{ t("teams.invitedBy", { name: data.name }) }}</h2>
        <div>
          <p class="strong">{{ describeAccess(data) }}</p>
          <p>{{ roleHint(data.role) }}</p>
        </div>
        <p class="quiet small">
          {{ t("teams.expires", { time: formatDateTime(data.expiresAt) }) }}
        </p>
        <SignInForm
          v-if="!session && data.hasAccount"
          :username="data.email"
          :submit-label="t('teams.signInAndJoin')"
          :after-sign-in="() => accept()"
        />
        <QuickSignUpForm
          v-else-if="!session"
          :email="data.email"
          :invitation-token="token"
          :submit-label="t('teams.signUpAndJoin')"
          :after-sign-in="() => accept()"
        />
        <template v-else>
          <div v-if="isOtherAccount" class="notice stack small">
            <p>{{ t("teams.otherAccount", { email: data.email }) }}</p>
            <p>
              <button type="button" class="button" @click="switchAccount">
                {{ t("signOut") }}
              </button>
            </p>
          </div>
          <template v-else>
            <p v-if="problem" class="notice bad" role="alert">{{ problem }}</p>
            <p>
              <button
                type="button"
                class="button main"
                :aria-disabled="isLoading"
                @click="!isLoading && accept()"
              >
                {{ t("teams.accept") }}
              </button>
            </p>
          </template>
        </template>
      </div>
      <p v-else class="notice">{{ t("teams.acceptError.invitation-not-found") }}</p>
    </QueryResult>
    <p v-if="session">
      <RouterLink :to="{ name: 'teams' }">{{ t("teams.title") }}</RouterLink>
    </p>
  </div>
</template>

<style scoped>
.panel {
  overflow-wrap: anywhere;
}
</style>
