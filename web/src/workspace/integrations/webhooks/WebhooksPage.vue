<script setup lang="ts">
/** Lists and manages the webhook endpoints of the organization. */
import { useMutation } from "@pinia/colada";
import { ref, useTemplateRef } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t, tOr } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import IntegrationsLayout from "@/workspace/integrations/IntegrationsLayout.vue";
import SecretField from "@/workspace/integrations/SecretField.vue";
import DeliveryLog from "@/workspace/integrations/webhooks/DeliveryLog.vue";
import {
  deleteWebhook,
  useWebhooks,
  type Webhook,
} from "@/workspace/integrations/webhooks/queries";
import RotationForm from "@/workspace/integrations/webhooks/RotationForm.vue";
import WebhookForm from "@/workspace/integrations/webhooks/WebhookForm.vue";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import StatusBadge from "@/workspace/StatusBadge.vue";
import { errorText } from "@/workspace/team/queries";

const webhooks = useWebhooks();
const isSuspended = useIsOrganizerSuspended();
const dialog = ref<{ action: "add" | "edit" | "rotate"; webhook?: Webhook; secret?: string }>();
const openLogId = ref<string>();
useFocusFallback(useTemplateRef("container"));

const { mutate: remove } = useMutation({
  mutation: deleteWebhook,
  onSuccess: () => showToast(t("webhooks.deleted")),
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: () => webhooks.refetch(),
});

function onSaved(secret?: string | null): void {
  dialog.value = secret ? { action: dialog.value?.action ?? "add", secret } : undefined;
  void webhooks.refetch();
}

function typeList({ types }: Webhook): string {
  return types.map((type) => tOr(`webhooks.type.${type}`, type)).join(" · ");
}

function overlapEnd({ previousSecretExpiresAt: end }: Webhook): string {
  return end && new Date(end) > new Date() ? formatDateTime(end) : "";
}
</script>

<template>
  <IntegrationsLayout>
    <template #actions>
      <button
        type="button"
        class="button main"
        :disabled="isSuspended"
        @click="dialog = { action: 'add' }"
      >
        <AppIcon name="plus" />{{ t("webhooks.add") }}
      </button>
    </template>
    <div ref="container" class="stack" tabindex="-1">
      <p class="quiet prose">{{ t("webhooks.intro") }}</p>
      <QueryResult v-slot="{ data }" :query="webhooks">
        <EmptyNotice v-if="!data.items.length" class="panel" :text="t('webhooks.empty')" />
        <ul v-else class="stack small" :aria-label="t('integrations.webhooks')">
          <li v-for="webhook in data.items" :key="webhook.id" class="panel stack small">
            <p class="row small">
              <bdi class="strong">{{ webhook.url }}</bdi>
              <StatusBadge :tone="webhook.status === 'active' ? 'good' : 'bad'">
                {{ t(webhook.status === "active" ? "webhooks.active" : "webhooks.paused") }}
              </StatusBadge>
            </p>
            <p v-if="webhook.status !== 'active'" class="notice small">
              {{ t(`webhooks.status.${webhook.status}`) }}
            </p>
            <p class="quiet small">{{ typeList(webhook) }}</p>
            <p v-if="overlapEnd(webhook)" class="quiet small">
              {{ t("webhooks.overlapEnd", { time: overlapEnd(webhook) }) }}
            </p>
            <div class="row small">
              <button
                type="button"
                class="button"
                :aria-expanded="openLogId === webhook.id"
                @click="openLogId = openLogId === webhook.id ? undefined : webhook.id"
              >
                {{ t("webhooks.log") }} <span class="unseen">{{ webhook.url }}</span>
              </button>
              <button
                v-for="action in ['edit', 'rotate'] as const"
                :key="action"
                type="button"
                class="button plain"
                :disabled="isSuspended"
                @click="dialog = { action, webhook }"
              >
                {{ t(`webhooks.${action}`) }} <span class="unseen">{{ webhook.url }}</span>
              </button>
              <ConfirmButton
                :label="t('webhooks.delete')"
                :subject="webhook.url"
                :warning="t('webhooks.deleteWarning')"
                @confirm="remove(webhook)"
              />
            </div>
            <DeliveryLog v-if="openLogId === webhook.id" :webhook="webhook" />
          </li>
        </ul>
      </QueryResult>
    </div>
    <ModalDialog
      :model-value="!!dialog"
      :title="t(`webhooks.${dialog?.action ?? 'add'}`)"
      @update:model-value="dialog = undefined"
    >
      <SecretField
        v-if="dialog?.secret"
        :secret="dialog.secret"
        :label="t('webhooks.secret')"
        :hint="t('webhooks.secretHint')"
      />
      <RotationForm
        v-else-if="dialog?.action === 'rotate' && dialog.webhook"
        :webhook="dialog.webhook"
        @rotated="onSaved"
      />
      <WebhookForm v-else-if="dialog" :webhook="dialog.webhook" @saved="onSaved($event.secret)" />
    </ModalDialog>
  </IntegrationsLayout>
</template>

<style scoped>
li.panel {
  padding: 1rem;
  overflow-wrap: anywhere;
}
</style>
