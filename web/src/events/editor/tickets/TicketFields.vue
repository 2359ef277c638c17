<script setup lang="ts">
/** The fields of one ticket type: name, price, quantity and collapsible advanced options. */
import { computed, reactive, ref, useId, watchEffect } from "vue";
import FeeFields from "@/events/editor/tickets/FeeFields.vue";
import PhaseFields from "@/events/editor/tickets/PhaseFields.vue";
import PriceInput from "@/events/editor/tickets/PriceInput.vue";
import {
  isPaidTicket,
  type TicketFields,
  type TicketProblem,
  type TicketType,
} from "@/events/editor/tickets/tickets";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { formatMoney, maxAmount } from "@/kit/money";

const {
  currency,
  problem = undefined,
  stored = undefined,
  isNameFixed,
} = defineProps<{
  currency: string;
  problem?: TicketProblem;
  stored?: TicketType;
  isNameFixed: boolean;
}>();
const ticket = defineModel<TicketFields>({ required: true });
const emit = defineEmits<{ remove: [] }>();

const headingId = useId();
const hiddenHintId = useId();
const waitingHintId = useId();
// Do not show errors for fields that the user has not touched yet.
const untouched = reactive(
  new Set<TicketProblem | undefined>(ticket.value.id ? [] : ["name", "price"]),
);
const error = computed(() =>
  problem && !untouched.has(problem)
    ? t(`editor.problem.${problem}`, { max: formatMoney(maxAmount(currency), currency) })
    : "",
);
const hasAdvancedOptions = computed(() =>
  Boolean(
    ticket.value.isHidden ||
    ticket.value.skipsWaitingLists ||
    ticket.value.saleStart ||
    ticket.value.saleEnd ||
    ticket.value.buyerLimit,
  ),
);

// Clearing the last option must not collapse the section under the user's pointer.
const isExpanded = ref(false);
watchEffect(() => hasAdvancedOptions.value && (isExpanded.value = true));

function parseInteger(event: InputEvent | Event): number | null {
  const { value } = event.target as HTMLInputElement;
  return /^\d+$/.test(value) ? Number(value) : null;
}

function errorOf(...problems: TicketProblem[]): string {
  return problem && problems.includes(problem) ? error.value : "";
}
</script>

<template>
  <div class="panel stack" role="group" :aria-labelledby="headingId">
    <header class="row apart">
      <h2 :id="headingId">{{ ticket.name || t("editor.ticket") }}</h2>
      <button type="button" class="button plain" @click="emit('remove')">
        {{ t("editor.remove") }}<span class="unseen"> {{ ticket.name }}</span>
      </button>
    </header>
    <div class="fields">
      <FormField
        v-slot="{ bind }"
        :label="t('editor.ticketName')"
        :hint="isNameFixed ? t('editor.nameFixed') : ''"
        :error="errorOf('name', 'twice')"
      >
        <input
          v-bind="bind"
          v-model="ticket.name"
          maxlength="60"
          required
          :readonly="isNameFixed"
          @change="untouched.delete('name')"
        />
      </FormField>
      <FormField
        v-slot="{ bind }"
        :label="t('editor.price', { currency })"
        :error="errorOf('price', 'maxPrice')"
        :hint="t('editor.priceHint')"
      >
        <PriceInput
          v-bind="bind"
          v-model="ticket.price"
          :currency="currency"
          required
          @change="untouched.delete('price')"
        />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.quantity')" :error="errorOf('quantity')">
        <input
          v-bind="bind"
          :value="ticket.quantity"
          inputmode="numeric"
          maxlength="6"
          required
          @input="ticket.quantity = parseInteger($event)"
        />
      </FormField>
    </div>
    <PhaseFields v-model="ticket.phases" :currency="currency" :error="errorOf('phases')" />
    <FeeFields
      v-if="isPaidTicket(ticket) || problem === 'vat'"
      v-model="ticket"
      :currency="currency"
      :stored="stored"
      :error="errorOf('vat')"
    />
    <details :open="isExpanded">
      <summary>{{ t("editor.advancedSettings") }}</summary>
      <div class="stack">
        <div class="fields wide">
          <FormField v-slot="{ bind }" :label="t('editor.saleStart')">
            <input v-bind="bind" v-model="ticket.saleStart" type="datetime-local" />
          </FormField>
          <FormField v-slot="{ bind }" :label="t('editor.saleEnd')" :error="errorOf('sale')">
            <input v-bind="bind" v-model="ticket.saleEnd" type="datetime-local" />
          </FormField>
          <FormField v-slot="{ bind }" :label="t('editor.buyerLimit')">
            <input
              v-bind="bind"
              :value="ticket.buyerLimit"
              inputmode="numeric"
              maxlength="6"
              @input="ticket.buyerLimit = parseInteger($event)"
            />
          </FormField>
        </div>
        <div class="stack small">
          <label class="switch row strong">
            <input
              v-model="ticket.isHidden"
              type="checkbox"
              role="switch"
              :aria-describedby="hiddenHintId"
            />
            {{ t("editor.hiddenType") }}
          </label>
          <p :id="hiddenHintId" class="quiet">{{ t("editor.hiddenTypeHint") }}</p>
        </div>
        <div class="stack small">
          <label class="switch row strong">
            <input
              v-model="ticket.skipsWaitingLists"
              type="checkbox"
              role="switch"
              :aria-describedby="waitingHintId"
            />
            {{ t("editor.skipsWaitingLists") }}
          </label>
          <p :id="waitingHintId" class="quiet">{{ t("editor.skipsWaitingListsHint") }}</p>
        </div>
      </div>
    </details>
  </div>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

.fields {
  display: grid;
  gap: var(--gap);
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 9rem), 1fr));
}

.fields.wide {
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 14rem), 1fr));
}

.switch {
  flex-wrap: nowrap;
}

summary {
  padding-block: 0.5rem;
  cursor: pointer;
}
</style>
