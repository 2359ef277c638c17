<script setup lang="ts">
/** Lists, creates and revokes the API keys of the organization. */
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
import { describeEventLimit } from "@/teams/roles";
import IntegrationsLayout from "@/workspace/integrations/IntegrationsLayout.vue";
import ApiKeyForm from "@/workspace/integrations/keys/ApiKeyForm.vue";
import ApiKeySecret from "@/workspace/integrations/keys/ApiKeySecret.vue";
import { revokeApiKey, useApiKeys, type ApiKey } from "@/workspace/integrations/keys/queries";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import StatusBadge from "@/workspace/StatusBadge.vue";
import { errorText } from "@/workspace/team/queries";

const keys = useApiKeys();
const isSuspended = useIsOrganizerSuspended();
const isOpen = ref(false);
const created = ref<ApiKey>();
useFocusFallback(useTemplateRef("container"));

const { mutate: revoke } = useMutation({
  mutation: revokeApiKey,
  onSuccess: () => showToast(t("apiKeys.revoked")),
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: () => keys.refetch(),
});

function onCreated(key: ApiKey): void {
  created.value = key;
  void keys.refetch();
}

function close(): void {
  isOpen.value = false;
  created.value = undefined;
}

function permissionList({ permissions }: ApiKey): string {
  return permissions.map((name) => tOr(`apiKeys.permission.${name}`, name)).join(" · ");
}
</script>

<template>
  <IntegrationsLayout>
    <template #actions>
      <button type="button" class="button main" :disabled="isSuspended" @click="isOpen = true">
        <AppIcon name="plus" />{{ t("apiKeys.create") }}
      </button>
    </template>
    <div ref="container" class="stack" tabindex="-1">
      <p class="quiet prose">{{ t("apiKeys.intro") }}</p>
      <QueryResult v-slot="{ data }" :query="keys">
        <EmptyNotice v-if="!data.keys.length" class="panel" :text="t('apiKeys.empty')" />
        <ul v-else class="stack small" :aria-label="t('integrations.keys')">
          <li v-for="key in data.keys" :key="key.id" class="panel stack small">
            <div class="row apart">
              <p class="row small">
                <span class="strong">{{ key.name }}</span>
                <code class="quiet small">{{ `…${key.hint}` }}</code>
                <StatusBadge :tone="key.status === 'active' ? 'good' : 'bad'">
                  {{ t(`apiKeys.status.${key.status}`) }}
                </StatusBadge>
              </p>
              <ConfirmButton
                :label="t('apiKeys.revoke')"
                :subject="key.name"
                :warning="t('apiKeys.revokeWarning')"
                @confirm="revoke(key)"
              />
            </div>
            <p v-if="key.status === 'paused'" class="notice small">{{ t("apiKeys.pausedHint") }}</p>
            <p class="small">{{ permissionList(key) }}</p>
            <div class="quiet small">
              <p>
                {{ describeEventLimit(key.eventIds) }} ·
                {{ t("apiKeys.perMinute", { count: key.requestsPerMinute }) }} ·
                {{ t("apiKeys.createdBy", { name: key.creatorName }) }}
              </p>
              <p>
                {{
                  key.lastUsedAt
                    ? t("apiKeys.lastUsed", { time: formatDateTime(key.lastUsedAt) })
                    : t("apiKeys.neverUsed")
                }}
                · {{ t("teams.expires", { time: formatDateTime(key.expiresAt) }) }}
              </p>
            </div>
          </li>
        </ul>
      </QueryResult>
    </div>
    <ModalDialog
      :model-value="isOpen"
      :title="created?.name ?? t('apiKeys.create')"
      @update:model-value="close"
    >
      <ApiKeySecret v-if="created" :api-key="created" />
      <ApiKeyForm v-else @created="onCreated" />
    </ModalDialog>
  </IntegrationsLayout>
</template>

<style scoped>
li.panel {
  padding: 1rem;
  overflow-wrap: anywhere;
}
</style>
