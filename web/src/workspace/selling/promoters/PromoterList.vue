<script setup lang="ts">
/** The sales of an event's promoters, with a dialog to add or manage one. */
import { computed, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import { formatCount } from "@/workspace/reports/numbers";
import PromoterDetails from "@/workspace/selling/promoters/PromoterDetails.vue";
import PromoterForm from "@/workspace/selling/promoters/PromoterForm.vue";
import { useChange, usePromoters } from "@/workspace/selling/queries";

const { eventId } = defineProps<{ eventId: string }>();

const query = usePromoters(eventId);
const isOpen = ref(false);
/** The promoter in the dialog. `salesUrl` is known only immediately after adding one. */
const selected = ref<{ id: string; name: string; ref: string; salesUrl?: string }>();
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
  const params = { path: { event_id: eventId, promoter_id: promoterId } };
  const request = () =>
    body(ticketing.DELETE("/events/{event_id}/promoters/{promoter_id}", { params }));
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
        <table class="number">
          <thead>
            <tr>
              <th scope="col">{{ t("promoters.promoter") }}</th>
              <th scope="col">{{ t("workspace.orders") }}</th>
              <th scope="col">{{ t("nav.tickets") }}</th>
              <th scope="col">{{ t("reports.revenue") }}</th>
            </tr>
          </thead>
          <tbody>
            <tr v-for="promoter in data.items" :key="promoter.id">
              <th scope="row">
                <div class="row apart">
                  <bdi>{{ promoter.name }}</bdi>
                  <button type="button" class="chip" @click="open(promoter)">
                    {{ t(can("edit-events") ? "promoters.manage" : "editor.link") }}
                    <span class="unseen">{{ promoter.name }}</span>
                  </button>
                </div>
              </th>
              <td>{{ formatCount(promoter.orders) }}</td>
              <td>{{ formatCount(promoter.sold) }}</td>
              <td>{{ formatMoney(promoter.revenue.amount, promoter.revenue.currency) }}</td>
            </tr>
          </tbody>
        </table>
      </div>
    </QueryResult>
    <ModalDialog v-model="isOpen" :title="title">
      <PromoterDetails
        v-if="selected"
        :event-id="eventId"
        :promoter="selected"
        @remove="remove(selected.id)"
      />
      <PromoterForm v-else :event-id="eventId" @added="open" />
    </ModalDialog>
  </section>
</template>

<style scoped>
.scroll {
  position: relative;
  overflow-x: auto;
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
}
</style>
