<script setup lang="ts">
/** An order's refund attempts, receipts and credit notes. Hidden if there are none. */
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { hasPendingRefund } from "@/ticketing/orders/documents";
import { downloadReceipt } from "@/ticketing/tickets/downloads";
import type { Order } from "@/ticketing/types";

const { order, isSeller } = defineProps<{ order: Order; isSeller?: boolean }>();
</script>

<template>
  <section v-if="order.refunds?.length" class="panel stack">
    <h2>{{ t("returns.history") }}</h2>
    <ul class="stack">
      <li v-for="(refund, index) in order.refunds" :key="refund.id ?? index" class="row apart">
        <div>
          <p class="strong" :class="refund.state">
            {{
              t(refund.isBankTransfer ? "returns.bankTransfer" : `returns.state.${refund.state}`)
            }}
          </p>
          <p v-if="refund.createdAt" class="quiet small">{{ formatDateTime(refund.createdAt) }}</p>
        </div>
        <p class="number">{{ formatPrice(refund.amount) }}</p>
      </li>
    </ul>
    <p v-if="order.refunds.some(({ isHeld }) => isHeld)" class="notice">
      {{ t(isSeller ? "returns.heldForSeller" : "returns.held") }}
    </p>
    <p
      v-else-if="
        !isSeller &&
        !order.refunds.at(-1)?.isBankTransfer &&
        (hasPendingRefund(order) || order.refunded)
      "
      class="quiet small"
    >
      {{ t("returns.paymentMethod") }}
    </p>
  </section>
  <section v-if="order.receipts?.length" class="panel stack">
    <h2>{{ t("receipts.title") }}</h2>
    <ul class="row small">
      <li v-for="receipt in order.receipts" :key="receipt.id">
        <button type="button" class="button" @click="downloadReceipt(receipt.id, order.id)">
          {{ t(`receipts.${receipt.kind}`, { number: receipt.number }) }}
        </button>
      </li>
    </ul>
  </section>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

.succeeded {
  color: var(--good);
}

.requested,
.pending {
  color: var(--warn);
}

.failed {
  color: var(--bad);
}
</style>
