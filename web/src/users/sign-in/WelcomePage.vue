<script setup lang="ts">
/** Onboarding after sign-up, where members choose their city and interests. */
import { useRouter } from "vue-router";
import CityChoice from "@/events/CityChoice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { useDestination } from "@/users/sign-in/destination";
import InterestChoice from "@/users/sign-in/InterestChoice.vue";
import { session } from "@/users/session";

const router = useRouter();
const destination = useDestination();
</script>

<template>
  <div v-if="session" class="page narrow stack large">
    <header class="stack">
      <PageTitle :title="t('users.welcome', { name: session.profile.name })" />
      <p class="quiet">
        {{ t("users.verifyEmailNotice", { email: session.account.email ?? "" }) }}
      </p>
    </header>
    <CityChoice class="panel" />
    <InterestChoice @saved="router.push(destination)" />
    <p>
      <RouterLink :to="destination">{{ t("users.skip") }}</RouterLink>
    </p>
  </div>
</template>
