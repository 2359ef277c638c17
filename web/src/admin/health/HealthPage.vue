<script setup lang="ts">
/** The state of each service and queue. It does not depend on Prometheus. */
import AdminLayout from "@/admin/AdminLayout.vue";
import AdminSection from "@/admin/components/AdminSection.vue";
import { useAdminQuery } from "@/admin/queries";
import { body, users } from "@/api/client";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { NO_VALUE } from "@/workspace/reports/numbers";
import StatusBadge from "@/workspace/StatusBadge.vue";

const health = useAdminQuery(["health"], () => body(users.GET("/admin/health")));
</script>

<template>
  <AdminLayout :title="t('admin.health.title')">
    <template #actions>
      <RouterLink :to="{ name: 'tonight' }" class="button">{{ t("tonight.title") }}</RouterLink>
      <button
        type="button"
        class="button"
        :aria-disabled="health.isLoading.value"
        @click="health.refresh()"
      >
        {{ t("admin.refresh") }}
      </button>
    </template>
    <QueryResult v-slot="{ data }" :query="health">
      <p v-if="health.error.value" class="notice bad" role="alert">
        {{ t("admin.health.outdated") }}
      </p>
      <p v-else :class="['notice row apart', data.status === 'ok' ? 'good' : 'bad']" role="status">
        <span class="strong">{{ t(`admin.health.summary.${data.status}`) }}</span>
        <span class="quiet small">{{ formatDateTime(data.checkedAt) }}</span>
      </p>
      <AdminSection :title="t('admin.health.services')">
        <ul class="cards">
          <li v-for="service in data.services" :key="service.name" class="panel stack small">
            <p class="row apart">
              <code class="strong">{{ service.name }} {{ service.version }}</code>
              <StatusBadge :tone="service.status === 'ok' ? 'good' : 'bad'">{{
                t(`admin.health.${service.status}`)
              }}</StatusBadge>
            </p>
            <p class="row">
              <StatusBadge
                v-for="{ name, error } in service.dependencies"
                :key="name"
                :tone="error ? 'bad' : 'good'"
                ><code>{{ error ? `${name}: ${error}` : name }}</code></StatusBadge
              >
            </p>
            <p v-if="typeof service.outboxPending === 'number'" class="quiet">
              {{
                t("admin.health.outbox", {
                  count: service.outboxPending,
                  seconds: service.outboxOldestSeconds ?? 0,
                })
              }}
            </p>
          </li>
        </ul>
      </AdminSection>
      <AdminSection :title="t('admin.health.queues')">
        <ul class="cards">
          <li v-for="queue in data.queues" :key="queue.name" class="panel stack small">
            <StatusBadge :tone="queue.consumers && !queue.deadLetters ? 'good' : 'bad'"
              ><code>{{ queue.name }}</code></StatusBadge
            >
            <p class="quiet">
              {{
                t("admin.health.queue", {
                  messages: queue.messages ?? NO_VALUE,
                  consumers: queue.consumers ?? NO_VALUE,
                })
              }}
            </p>
            <RouterLink :to="{ name: 'adminDeadLetters', params: { id: queue.name } }">
              {{ t("admin.deadLetters.title") }} ({{ queue.deadLetters ?? NO_VALUE }})
              <span class="unseen">{{ queue.name }}</span>
            </RouterLink>
          </li>
        </ul>
      </AdminSection>
    </QueryResult>
  </AdminLayout>
</template>

<style scoped>
.cards {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(100%, 19rem), 1fr));
  gap: 0.75rem;
}

.panel {
  padding: 1rem;
}
</style>
