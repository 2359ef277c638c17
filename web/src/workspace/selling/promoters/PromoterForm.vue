<script setup lang="ts">
/** Adds a promoter. */
import { useMutation } from "@pinia/colada";
import { reactive, ref, watch } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useRefresh } from "@/workspace/door/queries";
import { errorText } from "@/workspace/selling/errors";
import { suggestRef } from "@/workspace/selling/links";
import { commissionBody, toCommissionDraft } from "@/workspace/selling/promoters/commission";
import CommissionFields from "@/workspace/selling/promoters/CommissionFields.vue";
import { addPromoter } from "@/workspace/selling/promoters/requests";
import type { SelectedPromoter } from "@/workspace/selling/queries";
import type { Scope } from "@/workspace/selling/scope";

const { scope, eventCurrency } = defineProps<{ scope: Scope; eventCurrency: string | undefined }>();
const emit = defineEmits<{
  added: [promoter: SelectedPromoter];
}>();

const draft = reactive({ name: "", ref: "" });
const commissionDraft = ref(toCommissionDraft());
// Suggest a `ref` until the user has changed it.
watch(
  () => draft.name,
  (name, previousName) => {
    if (draft.ref === suggestRef(previousName)) draft.ref = suggestRef(name);
  },
);
const { mutate, error, isLoading } = useMutation({
  mutation: async () => {
    const promoter = { ...draft, commission: commissionBody(commissionDraft.value) ?? undefined };
    return { ...promoter, ...(await addPromoter(scope, promoter)) };
  },
  onSuccess: (promoter) => emit("added", promoter),
  onSettled: useRefresh(),
});
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <FormField v-slot="{ bind }" :label="t('guests.name')">
      <input v-model.trim="draft.name" v-bind="bind" maxlength="60" required autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('promoters.ref')" :hint="t('promoters.refHint')">
      <input
        v-model.trim="draft.ref"
        v-bind="bind"
        maxlength="40"
        required
        autocomplete="off"
        autocapitalize="none"
        spellcheck="false"
      />
    </FormField>
    <CommissionFields v-model="commissionDraft" :event-currency="eventCurrency" />
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("promoters.add") }}</button>
    </p>
  </form>
</template>
