<script setup lang="ts">
/** The decisions against the signed-in user, and the user's own reports. */
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import OwnDecisions from "@/moderation/decisions/OwnDecisions.vue";
import OwnReports from "@/moderation/reports/OwnReports.vue";
</script>

<template>
  <div class="page narrow stack large">
    <PageTitle :title="t('moderation.title')" />
    <OwnDecisions />
    <OwnReports />
  </div>
</template>

<style scoped>
.page :deep(h2) {
  font-size: var(--step-1);
}
</style>
