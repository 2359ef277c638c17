<script setup lang="ts">
/** Lets the user verify their email address without leaving the page that requires it. */
import { t } from "@/kit/language";
import { refreshAccessToken, session } from "@/users/session";
import { useVerificationEmail } from "@/users/verification";

const emit = defineEmits<{ retry: [] }>();
const { mutate: sendEmail, isLoading } = useVerificationEmail();

async function retry(): Promise<void> {
  // Services read the verification status from the access token.
  await refreshAccessToken().catch(() => undefined);
  emit("retry");
}
</script>

<template>
  <div class="notice stack small">
    <p role="alert">{{ t("users.verifyFirst", { email: session?.account.email ?? "" }) }}</p>
    <p class="row small">
      <button type="button" class="button" :aria-disabled="isLoading" @click="sendEmail()">
        {{ t("users.sendVerification") }}
      </button>
      <button type="button" class="button" @click="retry">{{ t("users.verified") }}</button>
      <RouterLink :to="{ name: 'settings', params: { id: 'security' } }">
        {{ t("emailChange.title") }}
      </RouterLink>
    </p>
  </div>
</template>
