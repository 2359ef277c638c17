<script setup lang="ts">
/** The shift's latest payments, each of which the cashier can ask to void. */
import { ref, shallowRef, watch } from "vue";
import { t } from "@/kit/language";
import type { Currency } from "@/ticketing/box-office/amounts";
import { describeEntry, listPayments, type ListedPayment } from "@/ticketing/box-office/history";
import type { StoredEntry, Till } from "@/ticketing/box-office/store";
import type { Config } from "@/ticketing/scanner/protocol";
import { formatMoment } from "@/ticketing/scanner/results";

const { till } = defineProps<{ till: Till; config: Config; currency: Currency }>();
const emit = defineEmits<{ void: [entry: StoredEntry] }>();

const PAGE_SIZE = 10;

const payments = shallowRef<ListedPayment[]>();
const limit = ref(PAGE_SIZE);

watch(
  () => till,
  async () => (payments.value = await listPayments(till)),
  { immediate: true },
);
</script>

<template>
  <p v-if="payments?.length === 0">{{ t("till.noPayments") }}</p>
  <ul v-else class="stack">
    <li v-for="{ entry, voidState } in payments?.slice(0, limit)" :key="entry.input.id" class="row">
      <div>
        <p :id="entry.input.id" class="strong">{{ describeEntry(entry, config, currency) }}</p>
        <p class="quiet small">
          {{ formatMoment(entry.input.deviceTime + entry.input.clockOffset, config.event) }}
          <template v-if="entry.stage !== 'sent'">· {{ t(`till.stage.${entry.stage}`) }}</template>
        </p>
        <p v-if="voidState" class="small strong">{{ t(`till.void.${voidState}`) }}</p>
      </div>
      <button
        v-if="(!voidState || voidState === 'rejected') && entry.stage !== 'invalid'"
        type="button"
        class="button"
        :aria-describedby="entry.input.id"
        @click="emit('void', entry)"
      >
        {{ t("till.void") }}
      </button>
    </li>
  </ul>
  <button
    v-if="payments && payments.length > limit"
    type="button"
    class="button"
    @click="limit += PAGE_SIZE"
  >
    {{ t("till.earlier") }}
  </button>
</template>

<style scoped>
li > div {
  flex: 1 1 8rem;
  overflow-wrap: anywhere;
}
</style>
