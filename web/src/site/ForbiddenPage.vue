<script setup lang="ts">
/** Shown when a member opens a page that is only for organizations. */
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
</script>

<template>
  <div class="page narrow centered">
    <PageTitle :title="t('forbidden.title')" />
    <EmptyNotice :text="t('forbidden.text')">
      <RouterLink :to="{ name: 'home' }" class="button main">{{ t("nav.home") }}</RouterLink>
    </EmptyNotice>
  </div>
</template>
