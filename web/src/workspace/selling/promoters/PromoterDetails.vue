<script setup lang="ts">
/** A promoter's links, and the actions to rename or remove the promoter. */
import { onMounted, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import LinkField from "@/workspace/selling/LinkField.vue";
import ShareLink from "@/workspace/selling/promoters/ShareLink.vue";
import { useChange } from "@/workspace/selling/queries";

const { eventId, promoter } = defineProps<{
  eventId: string;
  promoter: { id: string; name: string; ref: string; salesUrl?: string };
}>();
const emit = defineEmits<{ remove: [] }>();

const params = { path: { event_id: eventId, promoter_id: promoter.id } };
const name = ref(promoter.name);
const salesUrl = ref(promoter.salesUrl);
const change = useChange();
const section = useTemplateRef("section");
// After adding a promoter, this component replaces the form that had the focus.
onMounted(() => section.value?.focus());
const isSuspended = useIsOrganizerSuspended();

async function rename(): Promise<void> {
  const options = { params, body: { name: name.value } };
  await body(ticketing.PUT("/events/{event_id}/promoters/{promoter_id}", options));
}

async function replaceSecret(): Promise<void> {
  // If the response is lost, the old link may already be revoked, so stop showing it.
  salesUrl.value = undefined;
  const path = "/events/{event_id}/promoters/{promoter_id}/secret";
  salesUrl.value = (await body(ticketing.POST(path, { params }))).salesUrl;
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1">
    <ShareLink :event-id="eventId" :promoter-ref="promoter.ref" />
    <template v-if="can('edit-events') && !isSuspended">
      <LinkField
        v-if="salesUrl"
        class="notice"
        :label="t('promoters.salesLink')"
        :hint="t('promoters.salesLinkHint')"
        :url="salesUrl"
      />
      <p v-else class="quiet small">{{ t("promoters.salesLinkHidden") }}</p>
      <form @submit.prevent="change(rename, t('selling.saved'))">
        <FormField v-slot="{ bind }" :label="t('guests.name')">
          <div class="row small">
            <input v-model.trim="name" v-bind="bind" maxlength="60" required autocomplete="off" />
            <button class="button">{{ t("promoters.rename") }}</button>
          </div>
        </FormField>
      </form>
      <div class="actions row apart">
        <ConfirmButton
          :label="t('promoters.replace')"
          :subject="name"
          :warning="t('promoters.replaceWarning')"
          @confirm="change(replaceSecret, t('promoters.replaced'))"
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
input {
  flex: 1 1 8rem;
}

.actions {
  margin-inline: -0.65rem;
}
</style>
