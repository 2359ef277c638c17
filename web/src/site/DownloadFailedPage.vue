<script setup lang="ts">
/** Shown when a download link responds with an error. */
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";

const hasPreviousPage = history.length > 1;
</script>

<template>
  <div class="page narrow centered">
    <PageTitle :title="t('download.failedTitle')" />
    <EmptyNotice :text="t('download.failedText')">
      <button v-if="hasPreviousPage" type="button" class="button main" @click="$router.back()">
        {{ t("download.back") }}
      </button>
      <RouterLink v-else :to="{ name: 'home' }" class="button main">{{ t("nav.home") }}</RouterLink>
    </EmptyNotice>
  </div>
</template>
