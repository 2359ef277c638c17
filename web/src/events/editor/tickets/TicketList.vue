<script setup lang="ts">
/** Edits the ticket types of an event. An event with free entry needs none. */
import { computed, nextTick, useTemplateRef } from "vue";
import TicketRow from "@/events/editor/tickets/TicketFields.vue";
import { newTicket, validateTicket, type TicketFields } from "@/events/editor/tickets/tickets";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { isPublic } = defineProps<{ isPublic: boolean }>();
const tickets = defineModel<TicketFields[]>({ required: true });
const currency = defineModel<string>("currency", { required: true });

const CURRENCIES = ["EUR", "GBP", "CHF", "USD", "CZK", "DKK", "NOK", "PLN", "SEK"];
const MAX_TYPES = 50;
const list = useTemplateRef<HTMLElement>("list");
const adding = useTemplateRef<HTMLElement>("adding");
// All ticket types share one currency, which is locked once more than one type is saved.
const isCurrencyLocked = computed(() => tickets.value.filter(({ id }) => id).length > 1);

async function add(): Promise<void> {
  tickets.value.push(newTicket(tickets.value.length ? "" : t("editor.standard")));
  await nextTick();
  list.value?.querySelector<HTMLElement>("li:last-child input")?.focus();
}

function remove(key: string): void {
  tickets.value = tickets.value.filter((ticket) => ticket.key !== key);
  adding.value?.focus();
}
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("nav.tickets") }}</legend>
    <p v-if="!tickets.length" class="quiet">{{ t("editor.noTickets") }}</p>
    <ul v-else ref="list" class="stack list">
      <li v-for="(ticket, index) in tickets" :key="ticket.key">
        <TicketRow
          v-model="tickets[index]!"
          :currency="currency"
          :problem="validateTicket(ticket, tickets)"
          :is-name-fixed="isPublic && ticket.id !== ''"
          @remove="remove(ticket.key)"
        />
      </li>
    </ul>
    <div class="row apart">
      <button
        ref="adding"
        type="button"
        class="button"
        :disabled="tickets.length >= MAX_TYPES"
        @click="add"
      >
        <AppIcon name="plus" />{{ t("editor.ticketAdd") }}
      </button>
      <FormField v-if="tickets.length" v-slot="{ bind }" :label="t('editor.currency')">
        <select v-bind="bind" v-model="currency" :disabled="isCurrencyLocked">
          <option v-for="code in new Set([...CURRENCIES, currency])" :key="code">{{ code }}</option>
        </select>
      </FormField>
    </div>
  </fieldset>
</template>
