<script setup lang="ts">
/** Onboarding after sign-up: members choose interests, and organizations create a first event. */
import { useRouter } from "vue-router";
import CityChoice from "@/events/CityChoice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { useDestination } from "@/users/sign-in/destination";
import InterestChoice from "@/users/sign-in/InterestChoice.vue";
import { isOrganization, session } from "@/users/session";

const router = useRouter();
const destination = useDestination();
</script>

<template>
  <div v-if="session" class="page narrow stack large">
    <header class="stack">
      <PageTitle :title="t('users.welcome', { name: session.profile.name })" />
      <p class="quiet">{{ t("users.confirmMail", { email: session.account.email ?? "" }) }}</p>
    </header>
    <section v-if="isOrganization" class="panel stack">
      <h2>{{ t("users.firstEvent") }}</h2>
      <p>{{ t("users.firstEventHow") }}</p>
      <p class="row">
        <RouterLink :to="{ name: 'newEvent' }" class="button main">{{
          t("users.beginEvent")
        }}</RouterLink>
        <RouterLink :to="{ name: 'settings' }" class="button">{{
          t("users.fillProfile")
        }}</RouterLink>
      </p>
    </section>
    <template v-else>
      <CityChoice class="panel" />
      <InterestChoice @saved="router.push(destination)" />
    </template>
    <p>
      <RouterLink :to="destination">{{ t("users.later") }}</RouterLink>
    </p>
  </div>
</template>
