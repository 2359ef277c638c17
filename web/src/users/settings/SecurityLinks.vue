<script setup lang="ts">
/** Links to Keycloak's device and two-factor settings, and resends the verification email. */
import { t } from "@/kit/language";
import { accountConsoleUrl } from "@/users/accountPage";
import { session } from "@/users/session";
import { useVerificationEmail } from "@/users/verification";

const { mutate, isLoading } = useVerificationEmail();
</script>

<template>
  <div class="stack">
    <h3>{{ t("users.devices") }}</h3>
    <p class="quiet">{{ t("users.devicesHint") }}</p>
    <p>
      <a :href="accountConsoleUrl()" class="button">{{ t("users.accountPage") }}</a>
    </p>
    <h3>{{ t("users.email") }}</h3>
    <p class="quiet">{{ session?.account.email }}</p>
    <p>
      <button type="button" class="button" :aria-disabled="isLoading" @click="mutate()">
        {{ t("users.resendVerification") }}
      </button>
    </p>
  </div>
</template>
