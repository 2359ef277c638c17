<script setup lang="ts">
/** The hold, payment events, emails, refunds, payouts and scans of one order. */
import { fetchTimeline } from "@/admin/orders/timeline";
import { useAdminQuery } from "@/admin/queries";
import QueryResult from "@/kit/components/QueryResult.vue";
import { locale, t, tOr } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { parseUtc } from "@/kit/time";

const { orderId } = defineProps<{ orderId: string }>();

const timeline = useAdminQuery(["timeline", orderId], () => fetchTimeline(orderId));

function formatWithSeconds(time: string): string {
  return parseUtc(time).toLocaleString(locale.value, { dateStyle: "medium", timeStyle: "medium" });
}
</script>

<template>
  <QueryResult v-slot="{ data }" :query="timeline">
    <p v-if="data.lacksEmails" class="notice bad row apart" role="alert">
      {{ t("admin.order.lacksEmails") }}
      <button type="button" class="button" @click="timeline.refetch()">{{ t("retry") }}</button>
    </p>
    <ol class="panel stack">
      <li v-for="(entry, index) in data.entries" :key="index">
        <time :datetime="entry.at" class="quiet small number">{{
          formatWithSeconds(entry.at)
        }}</time>
        <div>
          <p>
            <span class="strong">{{ tOr(`admin.timeline.${entry.type}`, entry.type) }}</span>
            <template v-if="entry.amount"> · {{ formatPrice(entry.amount) }}</template>
          </p>
          <code class="quiet small">{{
            [entry.state, entry.kind, entry.reason, entry.reference, entry.ticketId]
              .filter(Boolean)
              .join(" · ")
          }}</code>
        </div>
      </li>
    </ol>
  </QueryResult>
</template>

<style scoped>
@media (width >= 44rem) {
  li {
    display: grid;
    grid-template-columns: 13rem minmax(0, 1fr);
    align-items: baseline;
  }
}
</style>
