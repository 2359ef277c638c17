<script setup lang="ts">
/** The promo codes of a scope, with search, creation and CSV export. */
import { computed, ref, useTemplateRef, watchEffect } from "vue";
import { useDebounced } from "@/api/debounce";
import { uniqueItems } from "@/api/pagination";
import FormField from "@/kit/components/FormField.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import type { TicketType } from "@/ticketing/types";
import BuyerLink from "@/workspace/selling/BuyerLink.vue";
import BatchForm from "@/workspace/selling/codes/BatchForm.vue";
import CodeForm from "@/workspace/selling/codes/CodeForm.vue";
import CodeRow from "@/workspace/selling/codes/CodeRow.vue";
import { deleteCode, downloadCodes } from "@/workspace/selling/codes/requests";
import { useChange, useCodes, type PromoCode } from "@/workspace/selling/queries";
import { isStanding, type Scope } from "@/workspace/selling/scope";

const { scope, timeZone, types } = defineProps<{
  scope: Scope;
  timeZone: string;
  types: TicketType[];
}>();

const shared = computed(() => ({ scope, timeZone, types }));
const searchText = ref("");
const prefix = useDebounced(searchText);
const list = useCodes(scope, () => prefix.value);
const codes = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const total = computed(() => list.data.value?.pages[0]?.totalItems ?? 0);
// The search field must stay while a search is loading or has no results.
const hasCodes = ref(false);
watchEffect(() => {
  if (!prefix.value && list.data.value) hasCodes.value = total.value > 0;
});
const isFormOpen = ref(false);
const codeToShare = ref("");
const isBatchOpen = ref(false);
const codeToEdit = ref<PromoCode>();
const section = useTemplateRef("section");
const change = useChange();
const isSuspended = useIsOrganizerSuspended();

function openForm(code?: PromoCode): void {
  codeToEdit.value = code;
  isFormOpen.value = true;
}

async function remove({ id, code }: PromoCode): Promise<void> {
  const request = () => deleteCode(scope, id);
  if (await change(request, t("codes.deleted", { code }))) section.value?.focus();
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('selling.tab.codes')">
    <p class="quiet">{{ t("codes.intro") }}</p>
    <p v-if="!types.length && !isStanding(scope)" class="notice">{{ t("guests.noTypes") }}</p>
    <div v-else class="row small">
      <button type="button" class="button main" :disabled="isSuspended" @click="openForm()">
        {{ t("codes.create") }}
      </button>
      <button type="button" class="button" :disabled="isSuspended" @click="isBatchOpen = true">
        {{ t("codes.generate") }}
      </button>
      <button v-if="hasCodes" type="button" class="button" @click="downloadCodes(scope)">
        {{ t("ticketing.csv") }}
      </button>
    </div>
    <FormField v-if="hasCodes" v-slot="{ bind }" :label="t('codes.search')">
      <input v-model="searchText" v-bind="bind" type="search" maxlength="40" autocomplete="off" />
    </FormField>
    <QueryResult :query="list">
      <p class="quiet" role="status">{{ t("codes.total", { count: total }) }}</p>
      <ul v-if="codes.length" class="codes">
        <CodeRow
          v-for="code in codes"
          :key="code.id"
          v-bind="shared"
          :code="code"
          @share="codeToShare = code.code"
          @edit="openForm(code)"
          @remove="remove(code)"
        />
      </ul>
      <LoadMoreButton :list="list" shrinks />
    </QueryResult>
    <ModalDialog v-model="isFormOpen" :title="codeToEdit?.code ?? t('codes.create')">
      <CodeForm v-bind="shared" :code="codeToEdit" @saved="isFormOpen = false" />
    </ModalDialog>
    <ModalDialog v-model="isBatchOpen" :title="t('codes.generate')">
      <BatchForm v-bind="shared" />
    </ModalDialog>
    <ModalDialog
      :model-value="codeToShare !== ''"
      :title="codeToShare"
      @update:model-value="codeToShare = ''"
    >
      <BuyerLink
        :scope="scope"
        :code="codeToShare"
        :label="t('promoters.shareLink')"
        :hint="t('share.codeLinkHint')"
      />
    </ModalDialog>
  </section>
</template>
