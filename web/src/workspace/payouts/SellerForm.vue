<script setup lang="ts">
/** Edits the legal details that receipts show. */
import { useQueryCache } from "@pinia/colada";
import { computed, reactive, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { locale, t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { acting } from "@/teams/acting";
import { useFormSubmit } from "@/users/formSubmit";
import { session } from "@/users/session";
import SubmitButton from "@/users/SubmitButton.vue";
import { countryOptions } from "@/workspace/payouts/countries";
import { sellerKey, updateSeller, type SellerDetails } from "@/workspace/payouts/queries";

const { details } = defineProps<{ details: SellerDetails | null }>();
const emit = defineEmits<{ saved: [] }>();

const fields = reactive({
  legalName: details?.legalName ?? "",
  address: details?.address ?? "",
  country: details?.country ?? "",
  email: details?.email ?? (acting.value ? "" : (session.value?.account.email ?? "")),
  vatNumber: details?.vatNumber ?? "",
});
const countries = computed(() => countryOptions(locale.value));
const cache = useQueryCache();
const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef("form"),
  async () => {
    const seller = await updateSeller({ ...fields, vatNumber: fields.vatNumber || undefined });
    // A fetch that started before the update would overwrite it with the old details.
    cache.cancelQueries({ key: sellerKey() });
    cache.setQueryData(sellerKey(), seller);
    showToast(t("users.saved"));
    emit("saved");
  },
  ({ field }) => (field === "vatNumber" ? { vatNumber: t("seller.invalidVatNumber") } : undefined),
);
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <p class="quiet">{{ t("seller.hint") }}</p>
    <FormField v-slot="{ bind }" :label="t('seller.legalName')" :error="errors.legalName">
      <input
        v-bind="bind"
        v-model.trim="fields.legalName"
        name="legalName"
        autocomplete="organization"
        maxlength="200"
        required
      />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('seller.address')"
      :hint="t('seller.addressHint')"
      :error="errors.address"
    >
      <input v-bind="bind" v-model.trim="fields.address" name="address" maxlength="300" required />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('seller.country')" :error="errors.country">
      <select v-bind="bind" v-model="fields.country" name="country" autocomplete="country" required>
        <option v-for="{ code, name } in countries" :key="code" :value="code">{{ name }}</option>
      </select>
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('users.email')"
      :hint="t('seller.emailHint')"
      :error="errors.email"
    >
      <input
        v-bind="bind"
        v-model.trim="fields.email"
        name="email"
        type="email"
        autocomplete="email"
        maxlength="254"
        required
      />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('seller.vatNumber')" :error="errors.vatNumber">
      <input v-bind="bind" v-model.trim="fields.vatNumber" name="vatNumber" maxlength="30" />
    </FormField>
    <SubmitButton :label="t('seller.save')" :problem="errors['']" :is-submitting="isSubmitting" />
  </form>
</template>
