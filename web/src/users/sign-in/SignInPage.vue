<script setup lang="ts">
/** The sign-in page. */
import { watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";
import { useDestination } from "@/users/sign-in/destination";
import SignInForm from "@/users/sign-in/SignInForm.vue";

const route = useRoute();
const router = useRouter();
const destination = useDestination();

/**
 * Opens the destination. Goes back if it is the previous page, to avoid a duplicate history entry.
 */
function redirect(): void {
  if (history.state?.back === destination.value) router.back();
  else void router.replace(destination.value);
}

// Watching the user ID also redirects after a sign-in in another tab.
watch(userId, (id) => id && redirect(), { immediate: true });
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('signIn')" />
    <SignInForm class="panel" :submit-label="t('signIn')" />
    <p class="row">
      {{ t("users.noAccount") }}
      <RouterLink :to="{ name: 'signUp', query: route.query }" class="button">
        {{ t("users.signUp") }}
      </RouterLink>
    </p>
    <p class="row">
      {{ t("guestOrder.findQuestion") }}
      <RouterLink :to="{ name: 'guestOrders' }" class="button">{{
        t("guestOrder.find")
      }}</RouterLink>
    </p>
  </div>
</template>
