<script setup lang="ts">
/** Alerts that are on, the worst first, each with the page that says what to do. */
import { t } from "@/kit/language";
import { ago } from "@/kit/time";
import type { Alert } from "@/platform/tonight";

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
        v-for="(one, index) in alerts"
        :key="index"
        class="notice"
        :class="{ bad: kind(one) === 'critical' }"
      >
        <!-- Rules have their words in English alone. -->
        <a v-if="one.page" :href="one.page" lang="en">{{ one.summary }}</a>
        <span v-else lang="en">{{ one.summary }}</span>
        <p class="quiet small">
          {{ t(`tonight.${kind(one)}`) }} · {{ ago(one.since) }} ·
          {{ one.name }}
        </p>
      </li>
    </ul>
    <p v-else class="quiet">{{ t("tonight.noAlerts") }}</p>
  </section>
</template>
