<script setup lang="ts">
/** The disputes of one order, with a response form for each that the bank has not received. */
import { useRoute } from "vue-router";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, type Key } from "@/kit/language";
import { can } from "@/teams/acting";
import DisputeSummary from "@/workspace/disputes/DisputeSummary.vue";
import { useOrderDisputes } from "@/workspace/disputes/queries";
import ResponseForm from "@/workspace/disputes/ResponseForm.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

/** The texts for the provider's categories. The remaining ones say nothing about the purchase. */
const REASONS: Record<string, Key> = {
  fraudulent: "disputes.reason.unauthorized",
  unrecognized: "disputes.reason.unauthorized",
  debit_not_authorized: "disputes.reason.unauthorized",
  duplicate: "disputes.reason.duplicate",
  credit_not_processed: "disputes.reason.refund",
  product_not_received: "disputes.reason.service",
  product_unacceptable: "disputes.reason.service",
};

const id = String(useRoute().params.id);
const query = useOrderDisputes(id);
</script>

<template>
  <WorkspaceLayout :title="t('disputes.ofOrder', { number: query.data.value?.orderNumber ?? '' })">
    <template #actions>
      <RouterLink :to="{ name: 'organizerOrder', params: { id } }" class="button">{{
        t("disputes.viewOrder")
      }}</RouterLink>
    </template>
    <QueryResult v-slot="{ data }" :query="query">
      <p class="strong">{{ data.eventTitle ?? t("event.untitled") }}</p>
      <p v-if="data.hasFraudWarning" class="notice bad">{{ t("disputes.fraudHint") }}</p>
      <EmptyNotice v-else-if="!data.disputes.length" :text="t('disputes.none')" />
      <section v-for="dispute in data.disputes" :key="dispute.id" class="panel stack">
        <DisputeSummary :dispute />
        <p>{{ t(REASONS[dispute.reason ?? ""] ?? "disputes.reason.other") }}</p>
        <template v-if="dispute.state === 'needs-response'">
          <p>{{ t(`disputes.hint.${dispute.kind}`) }}</p>
          <ResponseForm
            v-if="data.evidence && can('refund')"
            :order-id="id"
            :dispute-id="dispute.id"
            :evidence="data.evidence"
          />
        </template>
      </section>
    </QueryResult>
  </WorkspaceLayout>
</template>
