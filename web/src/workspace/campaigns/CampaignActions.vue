<script setup lang="ts">
/** The actions that a campaign's state allows. */
import { useMutation } from "@pinia/colada";
import { computed } from "vue";
import { useRouter } from "vue-router";
import { body, notifications } from "@/api/client";
import { language, t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import {
  campaignPath,
  createCampaign,
  errorText,
  toInput,
  useRefresh,
  type Campaign,
  type Setup,
} from "@/workspace/campaigns/queries";
import SendDialog from "@/workspace/campaigns/SendDialog.vue";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";

const { campaign, setup } = defineProps<{ campaign: Campaign; setup: Setup }>();
const emit = defineEmits<{ edit: [] }>();

const router = useRouter();
const refresh = useRefresh();
const params = campaignPath(campaign.id);
const isEditable = computed(() => ["draft", "paused"].includes(campaign.status));
const canEmail = computed(() => setup.isEmailEnabled && setup.isVerified);

const { mutate, isLoading } = useMutation({
  mutation: (action: () => Promise<unknown>) => action(),
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: (_, __, action) => (action === remove ? undefined : refresh()),
});

function run(action: () => Promise<unknown>): void {
  if (!isLoading.value) mutate(action);
}

async function sendTest(): Promise<void> {
  const request = { params: { ...params, query: { language: language.value } } };
  const { email } = await body(notifications.POST("/campaigns/{campaign_id}/test", request));
  showToast(t("campaigns.testSent", { email }));
}

function pause() {
  return body(notifications.POST("/campaigns/{campaign_id}/pause", { params }));
}

function stop() {
  return body(notifications.POST("/campaigns/{campaign_id}/stop", { params }));
}

async function remove(): Promise<void> {
  await body(notifications.DELETE("/campaigns/{campaign_id}", { params }));
  await router.replace({ name: "organizerCampaigns" });
}

async function copy(): Promise<void> {
  const { id } = await createCampaign(toInput(campaign, setup));
  await router.push({ name: "organizerCampaign", params: { id } });
}
</script>

<template>
  <div class="row small">
    <template v-if="isEditable">
      <SendDialog :campaign :disabled="!canEmail || Boolean(setup.pauseReason)" />
      <button type="button" class="button" @click="emit('edit')">{{ t("edit") }}</button>
      <button type="button" class="button" :disabled="!canEmail" @click="run(sendTest)">
        {{ t("campaigns.test") }}
      </button>
    </template>
    <button v-else-if="campaign.status === 'done'" type="button" class="button" @click="run(copy)">
      {{ t("campaigns.copy") }}
    </button>
    <button v-else type="button" class="button" @click="run(pause)">
      {{ t(campaign.status === "sending" ? "campaigns.pause" : "campaigns.unschedule") }}
    </button>
    <ConfirmButton
      v-if="campaign.status === 'draft'"
      :label="t('campaigns.delete')"
      :subject="campaign.subject"
      :warning="t('campaigns.deleteWarning')"
      @confirm="run(remove)"
    />
    <ConfirmButton
      v-else-if="campaign.status === 'sending' || campaign.status === 'paused'"
      :label="t('campaigns.stop')"
      :subject="campaign.subject"
      :warning="t('campaigns.stopWarning')"
      @confirm="run(stop)"
    />
  </div>
</template>
