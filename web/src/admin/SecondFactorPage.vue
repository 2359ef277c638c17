<script setup lang="ts">
/** Explains the next step to a staff member who signed in without a second factor. */
import { useRouter } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import SecondFactorPrompt from "@/users/security/SecondFactorPrompt.vue";

const router = useRouter();
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('security.required')" />
    <div class="panel">
      <SecondFactorPrompt :after-sign-in="() => router.go(0)" />
    </div>
  </div>
</template>
