<script setup lang="ts">
/** A dashboard that shows whether ticket sales are healthy and, if not, why. */
import { computed, onUnmounted } from "vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import AlertList from "@/platform/AlertList.vue";
import SaleGraph from "@/platform/SaleGraph.vue";
import { useSaleHealth } from "@/platform/saleHealth";

const POLL_INTERVAL_MS = 30_000;

const health = useSaleHealth();
// If polling fails, show "unknown" instead of the last known state.
const isUnreachable = computed(() => health.state.value.status === "error");
const timer = setInterval(() => {
  if (!document.hidden) void health.refetch();
}, POLL_INTERVAL_MS);
onUnmounted(() => clearInterval(timer));
</script>

<template>
  <div class="page stack large">
    <QueryResult :query="health" page>
      <template #default="{ data }">
        <header class="stack">
          <PageTitle :title="t('tonight.title')" />
          <div class="panel verdict" :class="isUnreachable ? 'unknown' : data.state" role="status">
            <p class="state">{{ t(`tonight.${isUnreachable ? "unknown" : data.state}`) }}</p>
            <p>{{ isUnreachable ? t("problem.offline") : t(`tonight.${data.reason}`) }}</p>
          </div>
          <p class="quiet small">
            {{ t("tonight.checked", { moment: formatDateTime(data.checkedAt) }) }}
          </p>
        </header>
        <AlertList v-if="data.state !== 'unknown' || data.alerts.length" :alerts="data.alerts" />
        <section v-if="Object.keys(data.graphs).length" class="stack small">
          <h2>{{ t("tonight.graphs") }}</h2>
          <div class="graphs">
            <SaleGraph
              v-for="(values, name) in data.graphs"
              :key="name"
              :name="name"
              :values="values ?? []"
            />
          </div>
        </section>
        <nav
          v-if="Object.keys(data.consoles).length"
          class="row"
          :aria-label="t('tonight.consoles')"
        >
          <a v-for="(url, name) in data.consoles" :key="name" :href="url" class="button">
            {{ name }}
          </a>
        </nav>
      </template>
    </QueryResult>
  </div>
</template>

<style scoped>
.verdict {
  border-inline-start: 0.6rem solid var(--state);
}

.state {
  color: var(--state);
  font: 700 var(--step-3) / 1.2 var(--display);
}

.red {
  --state: var(--bad);
}

.amber {
  --state: var(--warn);
}

.green {
  --state: var(--good);
}

.unknown {
  --state: var(--quiet);
}

.graphs {
  display: grid;
  gap: var(--gap);
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 18rem), 1fr));
}
</style>
