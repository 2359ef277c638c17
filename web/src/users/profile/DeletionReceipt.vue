<script setup lang="ts">
/** What became of a deleted account: what is gone, what is kept and why, and who has yet to say. */
import { useQuery } from "@pinia/colada";
import { onUnmounted } from "vue";
import { body, users } from "@/api/client";
import LoadedData from "@/kit/components/LoadedData.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t, tOr } from "@/kit/language";
import { moment } from "@/kit/time";

const { id } = defineProps<{ id: string }>();

const LOOK_AGAIN_MS = 3_000;
const receipt = useQuery({
  key: () => ["users", "receipts", id],
  query: () => body(users.GET("/receipts/{receipt_id}", { params: { path: { receipt_id: id } } })),
});
const timer = setInterval(() => {
  if (receipt.data.value?.complete === false) void receipt.refetch();
}, LOOK_AGAIN_MS);
onUnmounted(() => clearInterval(timer));

function nameOf(service: string): string {
  return tOr(`users.part.${service}`, service);
}

/** Returns what there was any of. */
function found(removed: Record<string, number>): [string, number][] {
  return Object.entries(removed).filter(([, count]) => count > 0);
}
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('users.deleted')" />
    <LoadedData v-slot="{ data }" :query="receipt">
      <p>{{ t("users.receiptKept", { until: moment(data.expiresAt) }) }}</p>
      <p :class="['notice', { good: data.complete }]" role="status">
        {{
          data.complete
            ? t("users.allDone")
            : t("users.waitingFor", { parts: data.waitingFor.map(nameOf).join(", ") })
        }}
      </p>
      <section v-for="one in data.services" :key="one.service" class="panel stack small">
        <h2>{{ nameOf(one.service) }}</h2>
        <p class="quiet small">{{ moment(one.reportedAt) }}</p>
        <ul v-if="found(one.removed).length" class="stack small">
          <li v-for="[kind, count] in found(one.removed)" :key="kind">
            {{ tOr(`users.removed.${kind.replaceAll(" ", "-")}`, kind) }}: {{ count }}
          </li>
        </ul>
        <p v-else>{{ t("users.nothingThere") }}</p>
        <template v-if="one.kept.length">
          <h3>{{ t("users.kept") }}</h3>
          <ul class="stack small">
            <li v-for="part in one.kept" :key="part.kind">
              {{ tOr(`users.kept.${part.kind}`, `${part.kind} (${part.reason})`) }}:
              {{ part.count }}
            </li>
          </ul>
        </template>
      </section>
    </LoadedData>
    <p>
      <RouterLink :to="{ name: 'home' }" class="button">{{ t("nav.home") }}</RouterLink>
    </p>
  </div>
</template>
