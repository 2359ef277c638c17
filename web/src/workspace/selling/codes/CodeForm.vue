<script setup lang="ts">
/** Creates a promo code, or edits `code`. */
import { useMutation } from "@pinia/colada";
import { ref } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import type { TicketType } from "@/ticketing/types";
import { useRefresh } from "@/workspace/door/queries";
import { codeBody, toDraft, useCodeDraft } from "@/workspace/selling/codes/draft";
import { createCode, updateCode } from "@/workspace/selling/codes/requests";
import RuleFields from "@/workspace/selling/codes/RuleFields.vue";
import { errorText } from "@/workspace/selling/errors";
import type { PromoCode } from "@/workspace/selling/queries";
import { isStanding, type Scope } from "@/workspace/selling/scope";

const { scope, timeZone, types, code } = defineProps<{
  scope: Scope;
  timeZone: string;
  types: TicketType[];
  code: PromoCode | undefined;
}>();
const emit = defineEmits<{ saved: [] }>();

const text = ref("");
const draft = useCodeDraft(toDraft(code, timeZone), !code);
const { mutate, error, isLoading } = useMutation({
  mutation: () => {
    const fields = codeBody(draft.value, timeZone, code);
    return code
      ? updateCode(scope, code.id, { ...fields, isDisabled: code.isDisabled })
      : createCode(scope, { ...fields, code: text.value });
  },
  onSuccess: (saved) => {
    showToast(t("codes.saved", { code: saved.code }));
    emit("saved");
  },
  onSettled: useRefresh(),
});
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <p v-if="code?.uses" class="quiet">{{ t("codes.editHint") }}</p>
    <FormField v-if="!code" v-slot="{ bind }" :label="t('codes.code')" :hint="t('codes.codeHint')">
      <input
        v-model.trim="text"
        v-bind="bind"
        minlength="3"
        maxlength="40"
        required
        autocomplete="off"
        autocapitalize="characters"
        spellcheck="false"
      />
    </FormField>
    <RuleFields v-model="draft" :types="types" :is-standing="isStanding(scope)" />
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">
        {{ t(code ? "door.save" : "codes.create") }}
      </button>
    </p>
  </form>
</template>
