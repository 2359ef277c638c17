<script setup lang="ts">
/** Explains the next steps to an administrator who signed in without a one-time code. */
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { accountConsoleUrl } from "@/users/accountPage";
import { signOut } from "@/users/session";
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('admin.secondFactor.title')" />
    <ol class="stack">
      <li class="panel stack">
        <p>{{ t("admin.secondFactor.setUp") }}</p>
        <p>
          <a :href="accountConsoleUrl()" class="button main">{{ t("users.accountPage") }}</a>
        </p>
      </li>
      <li class="panel stack">
        <p>{{ t("admin.secondFactor.signIn") }}</p>
        <p>
          <button type="button" class="button" @click="signOut">{{ t("signOut") }}</button>
        </p>
      </li>
    </ol>
  </div>
</template>
