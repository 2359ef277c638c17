<script setup lang="ts">
/** Completes a sign-in on Keycloak's page. With `?confirm`, it starts one for step-up instead. */
import { onMounted, ref } from "vue";
import { useRoute } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { authorize, CLOSE_WINDOW, nextAfterAuthorization } from "@/users/security/authorization";
import { completeAuthorization, restoreSession, session } from "@/users/session";

const route = useRoute();
const state = ref<"pending" | "failed" | "confirmed">("pending");

async function proceed(): Promise<void> {
  await restoreSession();
  if ("confirm" in route.query)
    return authorize(CLOSE_WINDOW, session.value?.account.username ?? "");
  const next = nextAfterAuthorization();
  await completeAuthorization(new URLSearchParams(route.hash.slice(1)).get("code") ?? "");
  // A full page load drops the sockets and cached data of the previous session.
  if (next !== CLOSE_WINDOW) return location.replace(next);
  state.value = "confirmed";
  window.close();
}

onMounted(() => proceed().catch(() => (state.value = "failed")));
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('signIn')" />
    <p v-if="state === 'failed'" class="notice bad" role="alert">
      {{ t("security.signInFailed") }}
    </p>
    <p v-else role="status">
      {{ t(state === "confirmed" ? "security.confirmed" : "security.signingIn") }}
    </p>
    <p v-if="state === 'failed'">
      <RouterLink :to="{ name: 'signIn' }" class="button main" replace>{{
        t("signIn")
      }}</RouterLink>
    </p>
  </div>
</template>
