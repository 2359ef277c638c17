<script setup lang="ts">
/** The tickets of an order or a guest-list entry, which can be checked in singly or together. */
import { computed } from "vue";
import { t } from "@/kit/language";
import GuestRemarks from "@/ticketing/scanner/GuestRemarks.vue";
import type { Config, Direction, Ticket } from "@/ticketing/scanner/protocol";
import { formatMoment, ticketTypeName } from "@/ticketing/scanner/results";

const { config, tickets, action } = defineProps<{
  config: Config;
  tickets: Ticket[];
  action: Direction | "redeem";
}>();
const emit = defineEmits<{ select: [tickets: Ticket[]] }>();

const validTickets = computed(() => tickets.filter(({ revoked }) => !revoked));
const arrivals = computed(() => validTickets.value.filter(({ presence }) => presence).length);
const remaining = computed(() =>
  validTickets.value.filter(({ presence, addOns }) =>
    action === "redeem" ? addOns : (presence === "inside") === (action === "out"),
  ),
);

function describe(ticket: Ticket): string {
  const { isGuest, validUntil, revoked, presence } = ticket;
  return [
    ticketTypeName(config, ticket),
    isGuest && t("scanner.guestList"),
    validUntil && t("scanner.validUntil", { time: formatMoment(validUntil, config.event) }),
    revoked && t("scanner.notValid"),
    presence && t(`scanner.presence.${presence}`),
  ]
    .filter(Boolean)
    .join(" · ");
}
</script>

<template>
  <div class="stack small">
    <p v-if="tickets.length > 1" class="strong">
      {{ t("scanner.arrived", { count: arrivals, total: validTickets.length }) }}
    </p>
    <GuestRemarks :ticket="tickets[0]" />
    <ul class="stack small">
      <li v-for="ticket in tickets" :key="ticket.id" class="row apart">
        <div>
          <p v-if="ticket.name" class="strong">{{ ticket.name }}</p>
          <p class="quiet small">{{ describe(ticket) }}</p>
        </div>
        <button
          type="button"
          :class="['button', { quiet: !remaining.includes(ticket) }]"
          @click="emit('select', [ticket])"
        >
          {{ t(`scanner.action.${action}`) }}
        </button>
      </li>
    </ul>
    <button
      v-if="remaining.length > 1 && action !== 'redeem'"
      type="button"
      class="button main"
      @click="emit('select', remaining)"
    >
      {{ t(`scanner.all.${action}`, { count: remaining.length }) }}
    </button>
  </div>
</template>

<style scoped>
li.row {
  flex-wrap: nowrap;
  overflow-wrap: anywhere;
}

li .button {
  flex: none;
}

.button.quiet {
  border-color: var(--line);
  color: var(--quiet);
}
</style>
