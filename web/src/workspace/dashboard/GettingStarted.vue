<script setup lang="ts">
/** The first steps for an organization that has not published an event yet. */
import { computed } from "vue";
import { useRouter } from "vue-router";
import { t } from "@/kit/language";
import { hasVerifiedEmail, session } from "@/users/session";
import EventList from "@/workspace/events/EventList.vue";
import { useOwnEvents } from "@/workspace/events/ownEvents";
import { usePaymentSettings } from "@/workspace/payouts/queries";
import { useSellerRequirements } from "@/workspace/payouts/requirements";
import SellerSetup from "@/workspace/payouts/SellerSetup.vue";
import StatusBadge from "@/workspace/StatusBadge.vue";

const router = useRouter();
const { events: drafts } = useOwnEvents({ status: ["DRAFT"] });
const { data: settings } = usePaymentSettings();
const requirements = useSellerRequirements();
const payoutSteps = computed(() => requirements.value.filter(({ name }) => name !== "email"));
const needsPayouts = computed(() => payoutSteps.value.some(({ isMet }) => !isMet));
// After the provider's page comes the event, unless the review still has to be requested here.
const returnPath = computed(() => {
  if (settings.value?.requiresSellerApproval) return "";
  const id = drafts.value[0]?.eventId;
  return router.resolve(id ? { name: "editEvent", params: { id } } : { name: "newEvent" }).path;
});
</script>

<template>
  <section class="stack">
    <h2>{{ t("users.welcome", { name: session?.profile.name ?? "" }) }}</h2>
    <p v-if="!hasVerifiedEmail" class="quiet">
      {{ t("users.verifyEmailNotice", { email: session?.account.email ?? "" }) }}
    </p>
    <ol class="first-steps">
      <li v-if="payoutSteps.length" class="panel">
        <h3>{{ t("dashboard.payoutStep") }}</h3>
        <p class="quiet">{{ t("dashboard.payoutStepHint") }}</p>
        <RouterLink v-if="needsPayouts" :to="{ hash: '#payouts' }" class="button">{{
          t("dashboard.payoutStepStart")
        }}</RouterLink>
        <StatusBadge v-else tone="good">{{ t("payouts.done") }}</StatusBadge>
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
    <p class="quiet">
      {{ t("dashboard.profileStepHint") }}
      <RouterLink :to="{ name: 'organizerSettings' }">{{ t("users.completeProfile") }}</RouterLink>
    </p>
  </section>
  <section v-if="drafts.length" class="stack">
    <h2>{{ t("workspace.tab.drafts") }}</h2>
    <EventList :events="drafts" />
  </section>
  <section v-if="settings && needsPayouts" id="payouts" class="stack">
    <h2>{{ t("dashboard.payoutStep") }}</h2>
    <SellerSetup :payout-mode="settings.payoutMode" :return-path="returnPath" />
  </section>
</template>

<style scoped>
#payouts {
  max-inline-size: 42rem;
}

#payouts :deep(fieldset h2) {
  font-size: var(--step-1);
}

.first-steps {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 16rem), 1fr));
  gap: var(--gap);
}

.first-steps li {
  display: grid;
  grid-template-rows: auto auto 1fr;
  justify-items: start;
  gap: 0.75rem;
  counter-increment: step;
}

.first-steps li::before {
  content: counter(step);
  color: var(--accent);
  font: 700 var(--step-2) / 1 var(--display);
}
</style>
