<script setup lang="ts">
/** Applies or removes a promo code. It has no `form`, because it is inside the checkout's form. */
import { computed, ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { checkoutErrorMessage } from "@/ticketing/buying/errors";
import type { PromoCodeState } from "@/ticketing/buying/promoCode";
import { MAX_CODE_LENGTH } from "@/ticketing/buying/promotion";

const { promo, hasHold = false } = defineProps<{ promo: PromoCodeState; hasHold?: boolean }>();

const { code, benefit, error: checkError, isChecking } = promo;
const text = ref("");
const error = ref("");
const isApplying = ref(false);
const input = useTemplateRef("input");
useFocusFallback(useTemplateRef("container"));

const description = computed(() => {
  if (!benefit.value) return "";
  const { percentOff, amountOff, ticketTypeIds, maxTicketsPerOrder } = benefit.value;
  const isDiscount = percentOff || amountOff;
  return [
    percentOff && t("codeEntry.percentOff", { percent: percentOff }),
    amountOff && t("codeEntry.amountOff", { money: formatPrice(amountOff) }),
    isDiscount && ticketTypeIds.length && t("codeEntry.selectedTypes"),
    maxTicketsPerOrder && t("codeEntry.maxTickets", { count: maxTicketsPerOrder }),
  ]
    .filter(Boolean)
    .join(" · ");
});

async function apply(): Promise<void> {
  if (isApplying.value) return;
  isApplying.value = true;
  try {
    if (!text.value) error.value = t("users.required");
    else error.value = (await promo.apply(text.value)) ? "" : t("codeEntry.invalid");
  } catch (failure) {
    error.value = checkoutErrorMessage(failure as Error);
  } finally {
    isApplying.value = false;
  }
  if (error.value) input.value?.focus();
  else text.value = "";
}
</script>

<template>
  <div ref="container" tabindex="-1" class="promo">
    <div v-if="code && !isChecking" class="notice row apart" :class="benefit ? 'good' : 'bad'">
      <div class="message" role="status">
        <template v-if="benefit">
          <p class="strong">{{ t("codeEntry.applied", { code }) }}</p>
          <p v-if="description" class="small">{{ description }}</p>
        </template>
        <template v-else-if="benefit === null">
          <p>{{ t("codeEntry.invalidLink", { code }) }}</p>
          <p v-if="hasHold" class="small">{{ t("codeEntry.heldByOrder") }}</p>
        </template>
        <template v-else-if="checkError">
          <p>{{ t("codeEntry.unchecked", { code }) }}</p>
          <p class="small">{{ checkoutErrorMessage(checkError) }}</p>
        </template>
      </div>
      <button v-if="benefit === undefined" type="button" class="button" @click="promo.refetch">
        {{ t("retry") }}
      </button>
      <button type="button" class="button plain" @click="promo.remove">
        {{ t("codeEntry.remove") }}
      </button>
    </div>
    <details v-else-if="!code">
      <summary>{{ t("codeEntry.question") }}</summary>
      <FormField v-slot="{ bind }" :label="t('codeEntry.label')" :error="error">
        <div class="row small entry">
          <input
            ref="input"
            v-model.trim="text"
            v-bind="bind"
            :maxlength="MAX_CODE_LENGTH"
            autocomplete="off"
            autocapitalize="characters"
            spellcheck="false"
            enterkeyhint="done"
            @keydown.enter.prevent="apply"
          />
          <button type="button" class="button" :aria-disabled="isApplying" @click="apply">
            {{ t("codeEntry.apply") }}
          </button>
        </div>
      </FormField>
    </details>
  </div>
</template>

<style scoped>
.promo {
  outline: none;
}

summary {
  padding-block: var(--gap-small);
  cursor: pointer;
}

.message {
  flex: 1 1 10rem;
  overflow-wrap: anywhere;
}

.entry input {
  flex: 1 1 8rem;
  inline-size: 0;
}
</style>
