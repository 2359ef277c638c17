<script setup lang="ts">
/** The tickets of the account and of this device. An emailed link has its token in the fragment. */
import { watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { useClaim } from "@/ticketing/guest-checkout/claims";
import { rememberEmailedLink } from "@/ticketing/guest-checkout/deviceTickets";
import DeviceTickets from "@/ticketing/guest-checkout/DeviceTickets.vue";
import AccountTickets from "@/ticketing/tickets/AccountTickets.vue";
import { hasVerifiedEmail, userId } from "@/users/session";

const route = useRoute();
const router = useRouter();
const claim = useClaim();

watch(
  () => route.hash,
  (hash) => {
    if (route.name !== "tickets" || !hash.includes(".")) return;
    rememberEmailedLink(hash.slice(1), String(route.query.event ?? ""))
      .then(() => (hasVerifiedEmail.value ? claim() : 0))
      .catch(() => undefined);
    // In the sign-in page's `next` parameter, the token would reach server logs.
    void router.replace({ hash: "" });
  },
  { immediate: true },
);
</script>

<template>
  <div class="page narrow stack large">
    <header class="row apart">
      <PageTitle :title="t('ticketing.yourTickets')" />
      <RouterLink v-if="userId" :to="{ name: 'orders' }" class="button small">
        {{ t("orders.mine") }}
      </RouterLink>
    </header>
    <AccountTickets v-if="userId"><DeviceTickets /></AccountTickets>
    <template v-else>
      <DeviceTickets />
      <section class="panel stack">
        <h2>{{ t("deviceOrders.missing") }}</h2>
        <p class="row small">
          <RouterLink :to="{ name: 'guestOrders' }" class="button">
            {{ t("guestOrder.find") }}
          </RouterLink>
          <RouterLink :to="{ name: 'signIn', query: { next: route.path } }" class="button">
            {{ t("signIn") }}
          </RouterLink>
        </p>
      </section>
    </template>
  </div>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}
</style>
