<script setup lang="ts">
/** Invites a guest buyer to move the order to an account with the same email address. */
import { useMutation } from "@pinia/colada";
import { computed, watch } from "vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { approveAddress } from "@/ticketing/guest-checkout/api";
import { useClaim } from "@/ticketing/guest-checkout/claims";
import { hasVerifiedEmail, session } from "@/users/session";
import VerifyEmail from "@/users/VerifyEmail.vue";

const { email, token } = defineProps<{ email: string; token: string }>();

const isSameAddress = computed(
  () => session.value?.account.email?.toLowerCase() === email.toLowerCase(),
);
const claimOrders = useClaim();
const { mutate: claim, isLoading } = useMutation({
  // An account takes over an order only if its address is confirmed or approved.
  mutation: () => approveAddress(token).then(claimOrders),
  onError: () => showToast(t("problem.generic"), "bad"),
});
watch(
  () => isSameAddress.value && hasVerifiedEmail.value,
  (isOwner) => isOwner && claim(),
  { immediate: true },
);
</script>

<template>
  <section class="panel stack">
    <h2>{{ t("guestOrder.account.title") }}</h2>
    <p>{{ t("guestOrder.account.text", { email }) }}</p>
    <p v-if="!session" class="row small">
      <RouterLink :to="{ name: 'signUp', query: { next: $route.path } }" class="button main">
        {{ t("users.signUp") }}
      </RouterLink>
      <RouterLink :to="{ name: 'signIn', query: { next: $route.path } }" class="button">
        {{ t("signIn") }}
      </RouterLink>
    </p>
    <p v-else-if="!isSameAddress" class="notice">{{ t("guestOrder.account.otherAddress") }}</p>
    <!-- The app claims the order by itself once the new access token shows the verification. -->
    <VerifyEmail v-else-if="!hasVerifiedEmail" />
    <p v-else>
      <button
        type="button"
        class="button main"
        :aria-disabled="isLoading"
        @click="isLoading || claim()"
      >
        {{ t("guestOrder.account.claim") }}
      </button>
    </p>
  </section>
</template>

<style scoped>
section {
  overflow-wrap: anywhere;
}

h2 {
  font-size: var(--step-1);
}
</style>
