<script setup lang="ts">
/** The attendee name for each ticket. An empty name defaults to the buyer's name. */
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { buyerName, type Item } from "@/ticketing/buying/purchase";
import { typeName } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";

const { types } = defineProps<{ types: TicketType[] }>();
const items = defineModel<Item[]>({ required: true });

function label({ ticketTypeId }: Item, index: number): string {
  const type = types.find((candidate) => candidate.id === ticketTypeId);
  return t("ticketing.attendeeLabel", { number: index + 1, type: typeName(type?.type ?? "") });
}
</script>

<template>
  <details>
    <summary>{{ t("checkout.attendeeNames") }}</summary>
    <div class="stack">
      <p class="quiet small">{{ t("ticketing.namesHint") }}</p>
      <FormField
        v-for="(item, index) in items"
        v-slot="{ bind }"
        :key="index"
        :label="label(item, index)"
      >
        <input
          v-model.trim="item.attendeeName"
          v-bind="bind"
          maxlength="200"
          :autocomplete="index ? 'off' : 'name'"
          :placeholder="buyerName()"
        />
      </FormField>
    </div>
  </details>
</template>

<style scoped>
summary {
  padding-block: var(--gap-small);
  cursor: pointer;
}
</style>
