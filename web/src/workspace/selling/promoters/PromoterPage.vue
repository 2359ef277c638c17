<script setup lang="ts">
/** A promoter's own sales. No account is needed, because the URL fragment holds a token. */
import { useQuery } from "@pinia/colada";
import { ref, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { sendRequest } from "@/api/request";
import { eventRoute } from "@/events/routes";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { tabStorage } from "@/kit/storage";
import { formatCount } from "@/workspace/reports/numbers";
import BuyerLink from "@/workspace/selling/BuyerLink.vue";
import {
  describeCommission,
  formatTotals,
  hasCommission,
} from "@/workspace/selling/promoters/commission";
import NightTable from "@/workspace/selling/promoters/NightTable.vue";

const STORAGE_KEY = "promoter-token";

const route = useRoute();
const router = useRouter();
const token = ref(tabStorage.getItem(STORAGE_KEY) ?? "");

// Move the token to storage. In the sign-in page's `next` parameter, it would reach server logs.
watch(
  () => route.hash,
  (hash) => {
    if (!hash || hash === "#content") return;
    token.value = encodeURIComponent(hash.slice(1));
    tabStorage.setItem(STORAGE_KEY, token.value);
    void router.replace({ hash: "" });
  },
  { immediate: true },
);

const sales = useQuery({
  key: () => ["promoter sales", token.value],
  query: async () => {
    if (!token.value) return null;
    // The default transport would replace the token with that of a signed-in user.
    const fetch = (request: Request) => sendRequest(request, token.value);
    try {
      return await body(ticketing.GET("/promoter/sales", { fetch }));
    } catch (error) {
      if (error instanceof ApiError && [401, 404].includes(error.status)) return null;
      throw error;
    }
  },
  staleTime: 0,
});
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('promoters.ownSales')" />
    <QueryResult v-slot="{ data }" :query="sales">
      <p v-if="!data" class="notice">{{ t("promoters.invalidLink") }}</p>
      <template v-else>
        <p class="subject">
          <bdi class="strong">{{ data.promoter.name }}</bdi>
          <template v-if="data.eventId">
            ·
            <RouterLink :to="eventRoute({ eventId: data.eventId })">{{
              data.title ?? t("event.untitled")
            }}</RouterLink></template
          >
        </p>
        <dl class="number">
          <div class="panel">
            <dt>{{ t("reports.ticketsSold") }}</dt>
            <dd>{{ formatCount(data.promoter.sold) }}</dd>
          </div>
          <div class="panel">
            <dt>{{ t("workspace.orders") }}</dt>
            <dd>{{ formatCount(data.promoter.orders) }}</dd>
          </div>
          <div class="panel">
            <dt>{{ t("reports.revenue") }}</dt>
            <dd v-for="total in formatTotals(data.promoter, 'revenue')" :key="total">
              {{ total }}
            </dd>
          </div>
          <div v-if="hasCommission(data.promoter)" class="panel">
            <dt>{{ t("commission.title") }}</dt>
            <dd v-for="total in formatTotals(data.promoter, 'earned')" :key="total">{{ total }}</dd>
          </div>
        </dl>
        <p v-if="hasCommission(data.promoter)">
          <template v-if="data.promoter.commission">{{
            t("commission.current", { terms: describeCommission(data.promoter.commission) })
          }}</template>
          {{ t("commission.ownHint") }}
        </p>
        <p class="quiet small">{{ t("promoters.ownSalesHint") }}</p>
        <NightTable
          v-if="data.nights?.length"
          :nights="data.nights"
          :shows-commission="hasCommission(data.promoter)"
        />
        <BuyerLink
          class="panel"
          :label="t('promoters.shareLink')"
          :hint="t('promoters.ownShareHint')"
          :scope="
            data.eventId ?? {
              organizationId: data.organizationId,
              seriesId: data.promoter.seriesId ?? undefined,
            }
          "
          :promoter-ref="data.promoter.ref"
        />
      </template>
    </QueryResult>
  </div>
</template>

<style scoped>
.subject {
  overflow-wrap: anywhere;
}

dl {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 9rem), 1fr));
  gap: var(--gap);
  font-size: var(--step--1);
}

dd {
  font: 700 var(--step-2) / 1.3 var(--display);
}
</style>
