<script setup lang="ts">
/** A report, next to the snapshot that was taken when it arrived. */
import { computed } from "vue";
import type { Report } from "@/admin/cases/queries";
import SnapshotPicture from "@/admin/cases/SnapshotPicture.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { moderationLabel } from "@/moderation/labels";

const { caseId, report } = defineProps<{ caseId: string; report: Report }>();

const reporter = computed(() => {
  const { name, email, userId } = report.reporter;
  return [name, email].filter(Boolean).join(" · ") || userId || t("admin.report.anonymous");
});
</script>

<template>
  <div class="report">
    <div class="stack">
      <h3>
        {{
          report.ground
            ? moderationLabel("ground", report.ground)
            : t("admin.report.byAdministrator")
        }}
      </h3>
      <p class="quiet small">{{ formatDateTime(report.createdAt) }} · {{ reporter }}</p>
      <p class="prose">{{ report.explanation }}</p>
    </div>
    <figure class="stack small">
      <figcaption class="quiet">{{ t("admin.report.snapshot") }}</figcaption>
      <p class="strong">{{ report.snapshot.title }}</p>
      <p class="prose">{{ report.snapshot.text }}</p>
      <SnapshotPicture v-if="report.snapshot.hasPicture" :case-id="caseId" :report-id="report.id" />
    </figure>
  </div>
</template>

<style scoped>
.report {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 20rem), 1fr));
  gap: 1rem;
}

figure {
  padding: 1rem;
  border-radius: var(--radius);
  background: var(--ground);
}
</style>
