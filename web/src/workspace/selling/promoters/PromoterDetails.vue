<script setup lang="ts">
/** A promoter's links, and the actions to edit or remove the promoter. */
import { onMounted, ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import LinkField from "@/workspace/selling/LinkField.vue";
import { commissionBody, toCommissionDraft } from "@/workspace/selling/promoters/commission";
import CommissionFields from "@/workspace/selling/promoters/CommissionFields.vue";
import { replaceSecret, updatePromoter } from "@/workspace/selling/promoters/requests";
import ShareLink from "@/workspace/selling/promoters/ShareLink.vue";
import { useChange, type SelectedPromoter } from "@/workspace/selling/queries";
import type { Scope } from "@/workspace/selling/scope";

const { scope, promoter, eventCurrency } = defineProps<{
  scope: Scope;
  promoter: SelectedPromoter;
  eventCurrency: string | undefined;
}>();
const emit = defineEmits<{ remove: [] }>();

const name = ref(promoter.name);
const salesUrl = ref(promoter.salesUrl);
const hasSecret = ref(promoter.hasSecret !== false);
const commissionDraft = ref(toCommissionDraft(promoter.commission));
const change = useChange();
const section = useTemplateRef("section");
// After adding a promoter, this component replaces the form that had the focus.
onMounted(() => section.value?.focus());
const isSuspended = useIsOrganizerSuspended();

function save(): Promise<unknown> {
  const commission = commissionBody(commissionDraft.value);
  return updatePromoter(scope, promoter.id, { name: name.value, commission });
}

async function createSecret(): Promise<void> {
  // If the response is lost, the old link may already be revoked, so stop showing it.
  salesUrl.value = undefined;
  salesUrl.value = (await replaceSecret(scope, promoter.id)).salesUrl;
  hasSecret.value = true;
  section.value?.focus();
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1">
    <ShareLink :scope="scope" :promoter-ref="promoter.ref" />
    <template v-if="can('edit-events') && !isSuspended">
      <LinkField
        v-if="salesUrl"
        class="notice"
        :label="t('promoters.salesLink')"
        :hint="t('promoters.salesLinkHint')"
        :url="salesUrl"
      />
      <p v-else-if="hasSecret" class="quiet small">{{ t("promoters.salesLinkHidden") }}</p>
      <p v-else>
        <button type="button" class="button" @click="change(createSecret, t('selling.saved'))">
          {{ t("promoters.createSecret") }}
        </button>
      </p>
      <form class="stack" @submit.prevent="change(save, t('selling.saved'))">
        <FormField v-slot="{ bind }" :label="t('guests.name')">
          <input v-model.trim="name" v-bind="bind" maxlength="60" required autocomplete="off" />
        </FormField>
        <CommissionFields v-model="commissionDraft" :event-currency="eventCurrency" />
        <p>
          <button class="button">{{ t("door.save") }}</button>
        </p>
      </form>
      <div class="actions row apart">
        <ConfirmButton
          v-if="hasSecret"
          :label="t('promoters.replace')"
          :subject="name"
          :warning="t('promoters.replaceWarning')"
          @confirm="change(createSecret, t('promoters.replaced'))"
        />
        <ConfirmButton
          :label="t('promoters.remove')"
          :subject="name"
          :warning="t('promoters.removeWarning')"
          @confirm="emit('remove')"
        />
      </div>
    </template>
  </section>
</template>

<style scoped>
.actions {
  margin-inline: -0.65rem;
}
</style>
