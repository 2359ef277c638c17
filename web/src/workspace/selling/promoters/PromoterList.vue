<script setup lang="ts">
/** The sales of a scope's promoters, with a dialog to add or manage one. */
import { computed, ref, useTemplateRef } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can, organizerId } from "@/teams/acting";
import { formatCount } from "@/workspace/reports/numbers";
import { formatTotals, hasCommission } from "@/workspace/selling/promoters/commission";
import PromoterDetails from "@/workspace/selling/promoters/PromoterDetails.vue";
import PromoterForm from "@/workspace/selling/promoters/PromoterForm.vue";
import { removePromoter } from "@/workspace/selling/promoters/requests";
import { useChange, usePromoters, type SelectedPromoter } from "@/workspace/selling/queries";
import { isStanding, type Scope } from "@/workspace/selling/scope";

const { scope, eventCurrency = undefined } = defineProps<{
  scope: Scope;
  eventCurrency?: string;
}>();

const query = usePromoters(scope);
const isOpen = ref(false);
const selected = ref<SelectedPromoter>();
// An event also lists its standing promoters, which are managed in their own scope.
const selectedScope = computed<Scope>(() => {
  const { scope: kind = "event", seriesId } = selected.value ?? {};
  if (kind === "event") return scope;
  return { organizationId: organizerId.value, seriesId: seriesId ?? undefined };
});
const showsCommission = computed(() => query.data.value?.items.some(hasCommission));
const title = computed(() => {
  const stored = query.data.value?.items.find(({ id }) => id === selected.value?.id);
  return (stored ?? selected.value)?.name ?? t("promoters.add");
});
const section = useTemplateRef("section");
const change = useChange();
const isSuspended = useIsOrganizerSuspended();

function open(promoter?: typeof selected.value): void {
  selected.value = promoter;
  isOpen.value = true;
}

async function remove(promoterId: string): Promise<void> {
  isOpen.value = false;
  const request = () => removePromoter(selectedScope.value, promoterId);
  if (await change(request, t("promoters.removed"))) section.value?.focus();
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('selling.tab.promoters')">
    <p class="quiet">{{ t("promoters.intro") }}</p>
    <p v-if="can('edit-events')">
      <button type="button" class="button main" :disabled="isSuspended" @click="open()">
        {{ t("promoters.add") }}
      </button>
    </p>
    <QueryResult v-slot="{ data }" :query="query">
      <p v-if="!data.items.length" class="quiet">{{ t("promoters.empty") }}</p>
      <div v-else class="scroll" tabindex="0" role="group" :aria-label="t('promoters.sales')">
        <table class="number" :class="{ crowded: showsCommission }">
          <thead>
            <tr>
              <th scope="col">{{ t("promoters.promoter") }}</th>
              <th scope="col">{{ t("workspace.orders") }}</th>
              <th scope="col">{{ t("nav.tickets") }}</th>
              <th scope="col">{{ t("reports.revenue") }}</th>
              <th v-if="showsCommission" scope="col">{{ t("commission.title") }}</th>
            </tr>
          </thead>
          <tbody>
            <tr v-for="promoter in data.items" :key="promoter.id">
              <th scope="row">
                <div class="row apart">
                  <div>
                    <bdi>{{ promoter.name }}</bdi>
                    <p
                      v-if="!isStanding(scope) && promoter.scope && promoter.scope !== 'event'"
                      class="quiet small"
                    >
                      {{ t(`standing.${promoter.scope}`) }}
                    </p>
                  </div>
                  <button type="button" class="chip" @click="open(promoter)">
                    {{ t(can("edit-events") ? "promoters.manage" : "editor.link") }}
                    <span class="unseen">{{ promoter.name }}</span>
                  </button>
                </div>
              </th>
              <td>{{ formatCount(promoter.orders) }}</td>
              <td>{{ formatCount(promoter.sold) }}</td>
              <td>
                <p v-for="total in formatTotals(promoter, 'revenue')" :key="total">{{ total }}</p>
              </td>
              <td v-if="showsCommission">
                <p v-for="total in formatTotals(promoter, 'earned')" :key="total">{{ total }}</p>
              </td>
            </tr>
          </tbody>
        </table>
      </div>
    </QueryResult>
    <ModalDialog v-model="isOpen" :title="title">
      <PromoterDetails
        v-if="selected"
        :scope="selectedScope"
        :event-currency="isStanding(selectedScope) ? undefined : eventCurrency"
        :promoter="selected"
        @remove="remove(selected.id)"
      />
      <PromoterForm v-else :scope="scope" :event-currency="eventCurrency" @added="open" />
    </ModalDialog>
  </section>
</template>

<style scoped>
.scroll {
  position: relative;
  overflow-x: auto;
}

th p {
  font-weight: 400;
}

bdi {
  overflow-wrap: anywhere;
}

td,
thead th:not(:first-child) {
  text-align: end;
}

th:first-child {
  padding-inline-start: 0.25rem;
}

@media (width < 40rem) {
  table {
    font-size: var(--step--1);
  }

  th,
  td {
    padding-inline: 0.25rem;
  }

  /* The commission takes the place of the number of orders. */
  .crowded tr > :nth-child(2) {
    display: none;
  }
}
</style>
