<script setup lang="ts">
/** Resends the verification email. */
import { t } from "@/kit/language";
import { session } from "@/users/session";
import { useVerificationEmail } from "@/users/verification";

const { mutate, isLoading } = useVerificationEmail();
</script>

<template>
  <div class="stack">
    <h3>{{ t("users.email") }}</h3>
    <p class="quiet">{{ session?.account.email }}</p>
    <p>
      <button type="button" class="button" :aria-disabled="isLoading" @click="mutate()">
        {{ t("users.resendVerification") }}
      </button>
    </p>
  </div>
</template>
