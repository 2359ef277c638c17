<script setup lang="ts">
/** The first steps for an organization that has not published an event yet. */
import { t } from "@/kit/language";
import { hasVerifiedEmail, session } from "@/users/session";
import EventList from "@/workspace/events/EventList.vue";
import { useOwnEvents } from "@/workspace/events/ownEvents";

const { events: drafts } = useOwnEvents({ status: ["DRAFT"] });
</script>

<template>
  <section class="stack">
    <h2>{{ t("users.welcome", { name: session?.profile.name ?? "" }) }}</h2>
    <p v-if="!hasVerifiedEmail" class="quiet">
      {{ t("users.verifyEmailNotice", { email: session?.account.email ?? "" }) }}
    </p>
    <ol class="steps">
      <li class="panel">
        <h3>{{ t("dashboard.profileStep") }}</h3>
        <p class="quiet">{{ t("dashboard.profileStepHint") }}</p>
        <RouterLink :to="{ name: 'organizerSettings' }" class="button">{{
          t("users.completeProfile")
        }}</RouterLink>
      </li>
      <li class="panel">
        <h3>{{ t("dashboard.eventStep") }}</h3>
        <p class="quiet">{{ t("users.firstEventHint") }}</p>
        <RouterLink :to="{ name: 'newEvent' }" class="button main">{{
          t("users.createFirstEvent")
        }}</RouterLink>
      </li>
      <li class="panel">
        <h3>{{ t("dashboard.sellStep") }}</h3>
        <p class="quiet">{{ t("dashboard.sellStepHint") }}</p>
      </li>
    </ol>
  </section>
  <section v-if="drafts.length" class="stack">
    <h2>{{ t("workspace.tab.drafts") }}</h2>
    <EventList :events="drafts" />
  </section>
</template>

<style scoped>
.steps {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 16rem), 1fr));
  gap: var(--gap);
}

.steps li {
  display: grid;
  grid-template-rows: auto auto 1fr;
  justify-items: start;
  gap: 0.75rem;
  counter-increment: step;
}

.steps li::before {
  content: counter(step);
  color: var(--accent);
  font: 700 var(--step-2) / 1 var(--display);
}
</style>
