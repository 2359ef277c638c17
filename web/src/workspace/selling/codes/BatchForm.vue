<script setup lang="ts">
/** Generates random promo codes, and then offers them as a CSV file. */
import { useMutation } from "@pinia/colada";
import { ref, useTemplateRef, watch } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import type { TicketType } from "@/ticketing/types";
import { useRefresh } from "@/workspace/door/queries";
import { rulesBody, toDraft, useCodeDraft } from "@/workspace/selling/codes/draft";
import { downloadCodes, generateCodes } from "@/workspace/selling/codes/requests";
import RuleFields from "@/workspace/selling/codes/RuleFields.vue";
import { errorText } from "@/workspace/selling/errors";
import { isStanding, type Scope } from "@/workspace/selling/scope";

const { scope, timeZone, types } = defineProps<{
  scope: Scope;
  timeZone: string;
  types: TicketType[];
}>();

// One key per form: if a response is lost, not even an edited retry can generate a second batch.
const key = crypto.randomUUID();
const count = ref(20);
const prefix = ref("");
const draft = useCodeDraft({ ...toDraft(undefined, timeZone), maxUses: 1 });
const {
  mutate,
  data: batch,
  error,
  isLoading,
} = useMutation({
  mutation: () => {
    const rules = rulesBody(draft.value, timeZone);
    return generateCodes(scope, { ...rules, count: count.value, prefix: prefix.value }, key);
  },
  onSettled: useRefresh(),
});
watch(useTemplateRef("result"), (result) => result?.focus());
</script>

<template>
  <section v-if="batch" ref="result" class="stack" tabindex="-1">
    <p>{{ t("codes.generated", { count: batch.codes.length }) }}</p>
    <p>
      <button type="button" class="button main" @click="downloadCodes(scope, batch.batchId)">
        {{ t("ticketing.csv") }}
      </button>
    </p>
  </section>
  <form v-else class="stack" @submit.prevent="isLoading || mutate()">
    <FormField v-slot="{ bind }" :label="t('codes.count')">
      <input v-model="count" v-bind="bind" type="number" min="1" max="1000" required />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('codes.prefix')" :hint="t('codes.prefixHint')">
      <input
        v-model.trim="prefix"
        v-bind="bind"
        maxlength="20"
        autocomplete="off"
        autocapitalize="characters"
        spellcheck="false"
      />
    </FormField>
    <RuleFields v-model="draft" :types="types" :is-standing="isStanding(scope)" is-batch />
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("codes.generate") }}</button>
    </p>
  </form>
</template>
