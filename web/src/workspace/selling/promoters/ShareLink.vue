<script setup lang="ts">
/** A promoter's link for buyers, optionally with a promo code. */
import { computed, ref, useId } from "vue";
import { useDebounced } from "@/api/debounce";
import { uniqueItems } from "@/api/pagination";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { can } from "@/teams/acting";
import BuyerLink from "@/workspace/selling/BuyerLink.vue";
import { useCodes } from "@/workspace/selling/queries";
import type { Scope } from "@/workspace/selling/scope";

const { scope, promoterRef } = defineProps<{ scope: Scope; promoterRef: string }>();

const listId = useId();
const enteredCode = ref("");
const code = computed(() => enteredCode.value.toUpperCase());
const prefix = useDebounced(enteredCode);
const list = useCodes(
  scope,
  () => prefix.value,
  () => can("edit-events"),
);
const suggestions = computed(() =>
  uniqueItems(list.data.value, ({ id }) => id)
    .filter(({ status }) => status === "active" || status === "scheduled")
    .map((promoCode) => promoCode.code),
);
// The code can still be valid, as a code of the series or of all events.
const isUnlisted = computed(() => {
  const isSearched = prefix.value === enteredCode.value && list.data.value;
  // The code may be on a later page.
  const isComplete = isSearched && !list.hasNextPage.value;
  return Boolean(code.value && isComplete && !suggestions.value.includes(code.value));
});
</script>

<template>
  <BuyerLink
    :label="t('promoters.shareLink')"
    :hint="t('promoters.shareLinkHint')"
    :scope="scope"
    :promoter-ref="promoterRef"
    :code="code"
  >
    <FormField
      v-if="can('edit-events')"
      v-slot="{ bind }"
      :label="t('promoters.code')"
      :hint="isUnlisted ? t('promoters.codeUnlisted') : ''"
    >
      <input
        v-model.trim="enteredCode"
        v-bind="bind"
        :list="listId"
        maxlength="40"
        autocomplete="off"
        autocapitalize="characters"
        spellcheck="false"
      />
      <datalist :id="listId">
        <option v-for="suggestion in suggestions" :key="suggestion" :value="suggestion" />
      </datalist>
    </FormField>
  </BuyerLink>
</template>
