<script setup lang="ts">
/** Shown instead of a page that threw an error while rendering. */
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";

const emit = defineEmits<{ retry: [] }>();
</script>

<template>
  <div class="page narrow centered">
    <PageTitle :title="t('errorPage.title')" />
    <EmptyNotice :text="t('errorPage.text')">
      <button type="button" class="button main" @click="emit('retry')">{{ t("retry") }}</button>
    </EmptyNotice>
  </div>
</template>
