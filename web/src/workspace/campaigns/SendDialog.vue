<script setup lang="ts">
/** The button and the confirmation that send, schedule or resume a campaign. */
import { computed, ref, useId, useTemplateRef } from "vue";
import { body, notifications } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { deviceTimeZone } from "@/kit/time";
import { useFormSubmit } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";
import { useSegmentSize } from "@/workspace/audience/segments";
import { campaignPath, errorText, useRefresh, type Campaign } from "@/workspace/campaigns/queries";

const { campaign, disabled } = defineProps<{ campaign: Campaign; disabled: boolean }>();

const isOpen = ref(false);
const isLater = ref(false);
const localTime = ref("");
const groupName = useId();
const refresh = useRefresh();
const { data: size } = useSegmentSize(() => campaign.segment);
const label = computed(() => t(campaign.startedAt ? "campaigns.resume" : "campaigns.send"));
// A background refetch must not replace the version that the organizer has reviewed.
let version = campaign.version;

function open(): void {
  version = campaign.version;
  errors.value = {};
  isOpen.value = true;
}

async function send(): Promise<void> {
  const sendAt = isLater.value ? new Date(localTime.value).toISOString() : undefined;
  const request = { params: campaignPath(campaign.id), body: { sendAt, version } };
  try {
    await body(notifications.POST("/campaigns/{campaign_id}/send", request));
    isOpen.value = false;
  } finally {
    await refresh();
  }
}

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  send,
  (error) => ({ [error.field === "sendAt" ? "sendAt" : ""]: errorText(error) }),
);
</script>

<template>
  <button type="button" class="button main" :disabled @click="open">{{ label }}</button>
  <ModalDialog v-model="isOpen" :title="campaign.subject">
    <form ref="form" class="stack" novalidate @submit.prevent="submit">
      <p v-if="campaign.reason === 'restored'" class="notice bad">
        {{ t("campaigns.paused.restored") }}
      </p>
      <p v-if="campaign.startedAt">{{ t("campaigns.resumeHint") }}</p>
      <p v-else-if="size">{{ t("campaigns.sendHint", { count: size.count }) }}</p>
      <fieldset class="row">
        <legend class="unseen">{{ t("campaigns.time") }}</legend>
        <label v-for="option in [false, true]" :key="String(option)">
          <input v-model="isLater" type="radio" :name="groupName" :value="option" />
          {{ t(option ? "campaigns.later" : "campaigns.now") }}
        </label>
      </fieldset>
      <FormField
        v-if="isLater"
        v-slot="{ bind }"
        :label="t('campaigns.time')"
        :hint="deviceTimeZone()"
        :error="errors.sendAt"
      >
        <input
          v-model="localTime"
          v-bind="bind"
          name="sendAt"
          type="datetime-local"
          max="9999-12-31T23:59"
          required
        />
      </FormField>
      <SubmitButton
        :label="isLater ? t('campaigns.schedule') : label"
        :problem="errors['']"
        :is-submitting="isSubmitting"
      />
    </form>
  </ModalDialog>
</template>

<style scoped>
fieldset label {
  display: flex;
  align-items: center;
  gap: 0.5rem;
  min-block-size: 2.75rem;
}
</style>
