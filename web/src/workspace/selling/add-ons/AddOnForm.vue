<script setup lang="ts">
/** Adds or edits an add-on. */
import { useMutation } from "@pinia/colada";
import { computed, reactive } from "vue";
import { ApiError } from "@/api/errors";
import PriceInput from "@/events/editor/tickets/PriceInput.vue";
import FormField from "@/kit/components/FormField.vue";
import { t, tOr } from "@/kit/language";
import { useRefresh } from "@/workspace/door/queries";
import { saveAddOn, type AddOnRow } from "@/workspace/selling/add-ons/requests";
import { errorText } from "@/workspace/selling/errors";

const { eventId, currency, addOn } = defineProps<{
  eventId: string;
  currency: string;
  addOn: AddOnRow | undefined;
}>();
const emit = defineEmits<{ saved: [] }>();

const draft = reactive({
  name: addOn?.name ?? "",
  description: addOn?.description ?? "",
  price: addOn?.price.amount ?? null,
  vatRate: addOn?.vatRate ?? 0,
  capacity: (addOn?.capacity ?? "") as number | "",
  maxPerTicket: addOn?.maxPerTicket ?? 1,
  isOnSale: addOn?.isOnSale ?? true,
});
const { mutate, error, isLoading } = useMutation({
  mutation: async () => {
    const { price, capacity } = draft;
    if (price === null) throw new ApiError(400, "not a number", "price");
    return saveAddOn(eventId, addOn?.id, { ...draft, price, capacity: capacity || null });
  },
  onSuccess: () => emit("saved"),
  onSettled: useRefresh(),
});
const errorMessage = computed(() => {
  const failure = error.value;
  if (!(failure instanceof ApiError)) return failure ? errorText(failure) : "";
  const reason = failure.status === 400 ? failure.field : failure.code;
  return tOr(`addOns.error.${reason}`, errorText(failure));
});
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <FormField v-slot="{ bind }" :label="t('guests.name')" :hint="t('addOns.nameHint')">
      <input v-model.trim="draft.name" v-bind="bind" maxlength="40" required autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('addOns.description')">
      <input v-model.trim="draft.description" v-bind="bind" maxlength="200" autocomplete="off" />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('editor.price', { currency })"
      :hint="t('addOns.priceHint')"
    >
      <PriceInput v-model="draft.price" v-bind="bind" :currency="currency" required />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('editor.vatRate')" :hint="t('editor.vatRateHint')">
      <input
        v-model="draft.vatRate"
        v-bind="bind"
        type="number"
        min="0"
        max="50"
        step="0.01"
        required
      />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('addOns.capacity')" :hint="t('addOns.capacityHint')">
      <input v-model="draft.capacity" v-bind="bind" type="number" min="1" max="1000000" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('addOns.maxPerTicket')">
      <input v-model="draft.maxPerTicket" v-bind="bind" type="number" min="1" max="10" required />
    </FormField>
    <label class="row strong">
      <input v-model="draft.isOnSale" type="checkbox" role="switch" />
      {{ t("addOns.onSale") }}
    </label>
    <p v-if="errorMessage" class="notice bad" role="alert">{{ errorMessage }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("door.save") }}</button>
    </p>
  </form>
</template>
