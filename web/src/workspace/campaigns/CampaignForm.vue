<script setup lang="ts">
/** Creates or edits a campaign. Unsaved changes survive a reload of the page. */
import { reactive, useTemplateRef, watch } from "vue";
import { body, notifications } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";
import { getUserItem, removeUserItem, setUserItem } from "@/kit/userStorage";
import { organizerId } from "@/teams/acting";
import { useFormSubmit } from "@/users/formSubmit";
import SegmentFields from "@/workspace/audience/SegmentFields.vue";
import { everyone, type Segment } from "@/workspace/audience/segments";
import {
  campaignPath,
  createCampaign,
  errorText,
  toInput,
  type Campaign,
  type CampaignInput,
  type Setup,
} from "@/workspace/campaigns/queries";

interface Draft {
  subject: string;
  text: string;
  eventIds: string[];
  segment: Segment;
}

const MAX_EVENTS = 6;

const { setup, campaign = undefined } = defineProps<{ setup: Setup; campaign?: Campaign }>();
const emit = defineEmits<{ saved: [campaign: Campaign]; cancel: [] }>();

// A background refetch must not hide that a colleague has edited the campaign.
const version = campaign?.version;
const storageKey = `campaign:${campaign?.id ?? organizerId.value}:${version ?? 0}`;
const empty = { subject: "", text: "", eventIds: [], segment: everyone() };
const draft = reactive<Draft>(
  getUserItem<Draft>(storageKey) ?? (campaign ? toInput(campaign, setup) : empty),
);
watch(draft, () => setUserItem(storageKey, draft));

async function save(): Promise<void> {
  const eventIds = setup.events.map(({ id }) => id).filter((id) => draft.eventIds.includes(id));
  const input = { ...draft, eventIds } as CampaignInput;
  const saved = campaign
    ? await body(
        notifications.PUT("/campaigns/{campaign_id}", {
          params: campaignPath(campaign.id),
          body: { ...input, version },
        }),
      )
    : await createCampaign(input);
  removeUserItem(storageKey);
  emit("saved", saved);
}

function cancel(): void {
  removeUserItem(storageKey);
  emit("cancel");
}

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  save,
  (error) => (["subject", "text"].includes(error.field) ? undefined : { "": errorText(error) }),
);
</script>

<template>
  <form ref="form" class="stack large" novalidate @submit.prevent="submit">
    <FormField v-slot="{ bind }" :label="t('messages.subject')" :error="errors.subject">
      <input
        v-model.trim="draft.subject"
        v-bind="bind"
        name="subject"
        maxlength="60"
        required
        autocomplete="off"
      />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('messages.text')"
      :hint="t('campaigns.textHint')"
      :error="errors.text"
    >
      <textarea
        v-model.trim="draft.text"
        v-bind="bind"
        name="text"
        rows="8"
        maxlength="5000"
        required
      />
    </FormField>
    <fieldset class="stack small">
      <legend class="strong">{{ t("campaigns.events", { count: MAX_EVENTS }) }}</legend>
      <div v-if="setup.events.length" class="events">
        <label v-for="event in setup.events" :key="event.id">
          <input
            v-model="draft.eventIds"
            type="checkbox"
            :value="event.id"
            :disabled="draft.eventIds.length >= MAX_EVENTS && !draft.eventIds.includes(event.id)"
          />
          <span> {{ formatDay(event) }} · {{ event.title }} </span>
        </label>
      </div>
      <p v-else class="quiet">{{ t("campaigns.noEvents") }}</p>
    </fieldset>
    <fieldset class="stack small">
      <legend class="strong">{{ t("campaigns.count.recipients") }}</legend>
      <p v-if="campaign?.startedAt" class="quiet">{{ t("campaigns.recipientsFixed") }}</p>
      <SegmentFields v-else v-model="draft.segment" />
    </fieldset>
    <p v-if="errors['']" class="notice bad" role="alert">{{ errors[""] }}</p>
    <p class="row small">
      <button class="button main" :aria-disabled="isSubmitting">{{ t("campaigns.save") }}</button>
      <button type="button" class="button plain" @click="cancel">
        {{ t("campaigns.discard") }}
      </button>
    </p>
  </form>
</template>

<style scoped>
form {
  max-inline-size: 44rem;
}

legend {
  margin-block-end: 0.5rem;
}

.events {
  max-block-size: 16rem;
  overflow-y: auto;
}

.events label {
  display: flex;
  align-items: center;
  gap: 0.6rem;
  min-block-size: 2.75rem;
  padding-inline: 0.25rem;
  overflow-wrap: anywhere;
}

.events input {
  flex: none;
}
</style>
