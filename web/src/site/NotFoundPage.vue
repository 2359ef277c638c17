<script setup lang="ts">
/** The 404 page. */
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
</script>

<template>
  <div class="page narrow centered">
    <PageTitle :title="t('notFound.title')" />
    <EmptyNotice :text="t('notFound.text')">
      <RouterLink :to="{ name: 'explore' }" class="button main">{{ t("nav.explore") }}</RouterLink>
    </EmptyNotice>
  </div>
</template>
