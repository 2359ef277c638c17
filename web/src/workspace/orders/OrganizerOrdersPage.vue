<script setup lang="ts">
/** The orders of all events that the organizer created, with search, filters and export. */
import { computed, useTemplateRef, watch } from "vue";
import { uniqueItems } from "@/api/pagination";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import FormField from "@/kit/components/FormField.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { readImage } from "@/ticketing/check-in/camera";
import { parseTicketCode } from "@/ticketing/check-in/ticketCode";
import { useSalesUpdates } from "@/ticketing/sales/sales";
import { useOrganizedEvents, useQueryParameter, useSearchText } from "@/workspace/eventFilter";
import EventSelect from "@/workspace/EventSelect.vue";
import OrderRow from "@/workspace/orders/OrderRow.vue";
import { exportOrders, ORDER_STATES, useOrderSearch } from "@/workspace/orders/queries";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const { events } = useOrganizedEvents();
const eventId = useQueryParameter("event");
const status = useQueryParameter("status");
const { searchText, query } = useSearchText();

const filters = computed(() => ({
  query: query.value || undefined,
  eventId: eventId.value || undefined,
  orderState: ORDER_STATES.find((state) => state === status.value),
}));
const isFiltered = computed(() => Object.values(filters.value).some(Boolean));
const list = useOrderSearch(() => filters.value);
const orders = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const ticketId = computed(() => list.data.value?.pages[0]?.ticketId ?? undefined);
const photoInput = useTemplateRef("photoInput");
useSalesUpdates();

// A code admits its bearer, so only the ticket's ID goes into the URL and the request.
watch(searchText, (text) => {
  const code = parseTicketCode(text);
  if (code?.text) searchText.value = code.ticketId;
});

async function searchPhoto(): Promise<void> {
  const input = photoInput.value;
  const file = input?.files?.[0];
  if (!input || !file) return;
  const code = parseTicketCode(await readImage(file));
  input.value = "";
  if (code) searchText.value = code.ticketId;
  else showToast(t("orders.noCodeInPhoto"));
}
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <WorkspaceLayout :title="t('orders.title')">
    <template #actions>
      <RouterLink :to="{ name: 'organizerDisputes' }" class="button">{{
        t("disputes.title")
      }}</RouterLink>
      <button type="button" class="button" @click="photoInput?.click()">
        {{ t("orders.searchPhoto") }}
      </button>
      <input ref="photoInput" type="file" accept="image/*" hidden @change="searchPhoto" />
      <button
        type="button"
        class="button"
        :disabled="!orders.length || isSuspended"
        @click="exportOrders(filters)"
      >
        {{ t("ticketing.csv") }}
      </button>
    </template>
    <div class="filters">
      <FormField v-slot="{ bind }" :label="t('orders.search')" class="search">
        <input
          v-model="searchText"
          v-bind="bind"
          type="search"
          maxlength="200"
          autocomplete="off"
          :placeholder="t('orders.searchHint')"
        />
      </FormField>
      <EventSelect v-model="eventId" :events="events">
        <option value="">{{ t("eventFilter.all") }}</option>
      </EventSelect>
      <FormField v-slot="{ bind }" :label="t('orders.statusLabel')">
        <select v-model="status" v-bind="bind">
          <option value="">{{ t("orders.anyStatus") }}</option>
          <option v-for="state in ORDER_STATES" :key="state" :value="state">
            {{ t(`orders.status.${state}`) }}
          </option>
        </select>
      </FormField>
    </div>
    <QueryResult :query="list">
      <div v-if="orders.length" class="stack">
        <ul class="orders">
          <li v-for="order in orders" :key="order.id">
            <OrderRow :order="order" :ticket-id="ticketId" />
          </li>
        </ul>
        <LoadMoreButton :list="list" />
      </div>
      <EmptyNotice
        v-else
        role="status"
        :text="t(isFiltered ? 'orders.noMatches' : 'orders.noSales')"
      >
        <RouterLink v-if="isFiltered" :to="{ name: 'organizerOrders' }" class="button">
          {{ t("explore.clearFilters") }}
        </RouterLink>
      </EmptyNotice>
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
.filters {
  display: grid;
  grid-template-columns: minmax(0, 2fr) minmax(0, 2fr) minmax(0, 1fr);
  gap: 1rem;
}

.orders {
  border-block-start: 1px solid var(--line);
}

@media (width < 44rem) {
  .filters {
    grid-template-columns: repeat(2, minmax(0, 1fr));
  }

  .search {
    grid-column: 1 / -1;
  }
}
</style>
