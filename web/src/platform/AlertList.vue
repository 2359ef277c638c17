<script setup lang="ts">
/** The active alerts, most severe first, each linked to its runbook. */
import { t } from "@/kit/language";
import { formatRelativeTime } from "@/kit/time";
import type { Alert } from "@/platform/saleHealth";

const { alerts } = defineProps<{ alerts: Alert[] }>();

function kind({ hasRecovered, isFiring, severity }: Alert) {
  if (hasRecovered) return "over";
  return isFiring ? severity : "soon";
}
</script>

<template>
  <section class="stack small" :aria-label="t('tonight.alerts')">
    <h2>{{ t("tonight.alerts") }}</h2>
    <ul v-if="alerts.length" class="stack small">
      <li
        v-for="(alert, index) in alerts"
        :key="index"
        class="notice"
        :class="{ bad: kind(alert) === 'critical' }"
      >
        <!-- Alert summaries exist only in English. -->
        <a v-if="alert.page" :href="alert.page" lang="en">{{ alert.summary }}</a>
        <span v-else lang="en">{{ alert.summary }}</span>
        <p class="quiet small">
          {{ t(`tonight.${kind(alert)}`) }} · {{ formatRelativeTime(alert.since) }} ·
          {{ alert.name }}
        </p>
      </li>
    </ul>
    <p v-else class="quiet">{{ t("tonight.noAlerts") }}</p>
  </section>
</template>
