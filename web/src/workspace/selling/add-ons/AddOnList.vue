<script setup lang="ts">
/** An event's add-ons with their sales, a dialog to add or edit one, and the conflicts. */
import { ref, useTemplateRef } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, tOr } from "@/kit/language";
import { formatMoney, formatPrice } from "@/kit/money";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import { formatVenueTime } from "@/workspace/door/times";
import { formatCount } from "@/workspace/reports/numbers";
import AddOnForm from "@/workspace/selling/add-ons/AddOnForm.vue";
import { deleteAddOn, useAddOnSales, type AddOnRow } from "@/workspace/selling/add-ons/requests";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import { useChange } from "@/workspace/selling/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";

/** `currency` is undefined while the event has no ticket type. */
const { eventId, timeZone, currency } = defineProps<{
  eventId: string;
  timeZone: string;
  currency: string | undefined;
}>();

const query = useAddOnSales(eventId);
const isOpen = ref(false);
const selected = ref<AddOnRow>();
const section = useTemplateRef("section");
const change = useChange();
const isSuspended = useIsOrganizerSuspended();

function open(addOn?: AddOnRow): void {
  selected.value = addOn;
  isOpen.value = true;
}

function onSaved(): void {
  isOpen.value = false;
  showToast(t("selling.saved"));
}

async function remove({ id }: AddOnRow): Promise<void> {
  if (await change(() => deleteAddOn(eventId, id), t("addOns.deleted"))) section.value?.focus();
}

function figures({ sold, capacity, redeemed, undone, revenue }: AddOnRow): [string, string][] {
  return [
    [t("addOns.sold"), [sold, ...(capacity ? [capacity] : [])].map(formatCount).join(" / ")],
    [t("addOns.redeemedCount"), formatCount(redeemed)],
    ...(undone ? [[t("addOns.undone"), formatCount(undone)] as [string, string]] : []),
    [t("reports.revenue"), formatMoney(revenue.amount, revenue.currency)],
  ];
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('selling.tab.add-ons')">
    <p class="quiet">{{ t("addOns.intro") }}</p>
    <p v-if="!currency" class="notice">{{ t("addOns.error.no-ticket-types") }}</p>
    <p v-else-if="can('edit-events')">
      <button type="button" class="button main" :disabled="isSuspended" @click="open()">
        {{ t("addOns.add") }}
      </button>
    </p>
    <QueryResult v-slot="{ data }" :query="query">
      <p v-if="!data.items.length" class="quiet">{{ t("addOns.empty") }}</p>
      <ul v-else class="stack">
        <li v-for="addOn in data.items" :key="addOn.id" class="panel stack small">
          <div class="row apart">
            <h2>{{ addOn.name }}</h2>
            <StatusBadge v-if="!addOn.isOnSale" tone="neutral">{{
              t("addOns.offSale")
            }}</StatusBadge>
            <StatusBadge v-else-if="addOn.available === 0" tone="neutral">
              {{ t("ticketing.soldOut") }}
            </StatusBadge>
          </div>
          <p class="quiet small">
            {{ formatPrice(addOn.price) }} · {{ t("prices.vat", { rate: addOn.vatRate }) }} ·
            {{ t("addOns.perTicket", { count: addOn.maxPerTicket }) }}
          </p>
          <p v-if="currency && currency !== addOn.price.currency" class="notice">
            {{ t("addOns.otherCurrency", { currency }) }}
          </p>
          <dl>
            <div v-for="[label, value] in figures(addOn)" :key="label">
              <dt class="quiet small">{{ label }}</dt>
              <dd class="strong number">{{ value }}</dd>
            </div>
          </dl>
          <div v-if="can('edit-events') && !isSuspended" class="row small">
            <button v-if="currency" type="button" class="button" @click="open(addOn)">
              {{ t("edit") }} <span class="unseen">{{ addOn.name }}</span>
            </button>
            <ConfirmButton
              v-if="!addOn.sold"
              :label="t('codes.delete')"
              :subject="addOn.name"
              :warning="t('addOns.deleteWarning')"
              @confirm="remove(addOn)"
            />
          </div>
        </li>
      </ul>
      <section v-if="data.conflicts.length" class="stack small">
        <h2>{{ t("door.conflicts", { count: data.conflicts.length }) }}</h2>
        <p class="quiet">{{ t("addOns.conflictsHint") }}</p>
        <ul class="conflicts">
          <li v-for="conflict in data.conflicts" :key="conflict.id">
            <StatusBadge tone="bad">
              {{
                conflict.kind === "duplicate"
                  ? t("addOns.duplicate")
                  : conflict.kind === "repeated-undo"
                    ? t("addOns.repeatedUndo")
                    : tOr(`door.conflict.${conflict.kind}`, t("door.conflict.other"))
              }}
            </StatusBadge>
            <p class="strong">
              {{ conflict.name }} · {{ t("ticketing.order", { number: conflict.orderNumber }) }}
            </p>
            <p class="quiet small">
              {{
                [formatVenueTime(conflict.at, timeZone), conflict.deviceName]
                  .filter(Boolean)
                  .join(" · ")
              }}
            </p>
          </li>
        </ul>
      </section>
    </QueryResult>
    <ModalDialog v-model="isOpen" :title="selected?.name ?? t('addOns.add')">
      <AddOnForm
        v-if="currency"
        :event-id="eventId"
        :currency="currency"
        :add-on="selected"
        @saved="onSaved"
      />
    </ModalDialog>
  </section>
</template>

<style scoped>
h2,
dd {
  font-size: var(--step-1);
}

li {
  overflow-wrap: anywhere;
}

dl {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 5.5rem), 1fr));
  gap: var(--gap-small) var(--gap);
}

.conflicts li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}
</style>
