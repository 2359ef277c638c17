<script setup lang="ts">
/** The event form, with a preview and the publishing checklist. */
import { computed, onUnmounted, ref, watch } from "vue";
import { useRouter } from "vue-router";
import { hasOwnPoster } from "@/events/editor/actions/duplicate";
import EditorActions from "@/events/editor/actions/EditorActions.vue";
import CollaboratorFields from "@/events/editor/CollaboratorFields.vue";
import EntryFields from "@/events/editor/EntryFields.vue";
import EventPreview from "@/events/editor/EventPreview.vue";
import LineupFields from "@/events/editor/lineup/LineupFields.vue";
import OptionalSection from "@/events/editor/OptionalSection.vue";
import PosterField from "@/events/editor/poster/PosterField.vue";
import PublishPanel from "@/events/editor/PublishPanel.vue";
import RefundPolicyFields from "@/events/editor/refunds/RefundPolicyFields.vue";
import { useLeaveGuard } from "@/events/editor/saving/leaveGuard";
import SaveState from "@/events/editor/saving/SaveState.vue";
import { useSaving, type EditorData } from "@/events/editor/saving/saving";
import { nightOf } from "@/events/editor/schedule/schedule";
import ScheduleFields from "@/events/editor/schedule/ScheduleFields.vue";
import TagFields from "@/events/editor/TagFields.vue";
import TextFields from "@/events/editor/TextFields.vue";
import ApprovalNotice from "@/events/editor/tickets/ApprovalNotice.vue";
import PayoutNotice from "@/events/editor/tickets/PayoutNotice.vue";
import TicketList from "@/events/editor/tickets/TicketList.vue";
import { isPaidTicket, rescheduleTicket } from "@/events/editor/tickets/tickets";
import VenueFields from "@/events/editor/venue/VenueFields.vue";
import VisibilityFields from "@/events/editor/VisibilityFields.vue";
import ApplyToLater from "@/events/series/ApplyToLater.vue";
import RepeatButton from "@/events/series/RepeatButton.vue";
import ScheduleButton from "@/events/series/ScheduleButton.vue";
import { tagName } from "@/events/tags";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { moderationError } from "@/moderation/errors";
import MeasureNotice from "@/moderation/MeasureNotice.vue";
import { canForAllEvents, organizerId } from "@/teams/acting";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";
import { usePaymentSettings } from "@/workspace/payouts/queries";
import { useSellerRequirements } from "@/workspace/payouts/requirements";

const { start } = defineProps<{ start: EditorData }>();
const emit = defineEmits<{ created: [id: string] }>();

const router = useRouter();
const saving = useSaving(start);
const { id, form, saved, picture, state, failure, isDraft, hasChangesToSave, save } = saving;
const isLeaving = useLeaveGuard(saving);

const poster = ref(hasOwnPoster(start.event) ? (start.event.poster ?? "") : "");
const isPublishing = ref(false);
const isOwner = computed(
  () => !id.value || (start.event.creatorId ?? organizerId.value) === organizerId.value,
);
const { data: paymentSettings } = usePaymentSettings();
const hasPaidTickets = computed(() => form.tickets.some(isPaidTicket));
const showsRefundPolicy = computed(
  () =>
    form.refundPolicy.length > 0 ||
    (hasPaidTickets.value && paymentSettings.value?.payoutMode !== "none"),
);
const sellerRequirements = useSellerRequirements(() => isDraft.value && hasPaidTickets.value);
const needsEmail = computed(
  () =>
    needsVerification(failure.value) ||
    sellerRequirements.value.some(({ name, isMet }) => name === "email" && !isMet),
);
const needsPayoutAccount = computed(() => failure.value?.code === "payout-account-required");
const needsApproval = computed(() => failure.value?.code === "seller-approval-required");

function saveRejectedDraft(): void {
  if (isDraft.value && (needsPayoutAccount.value || needsApproval.value)) void save();
}

function selectPoster(image: Blob): void {
  URL.revokeObjectURL(poster.value);
  poster.value = URL.createObjectURL(image);
  picture.value = image;
}

function rescheduleSales(oldStart: string, newStart: string): void {
  form.tickets = form.tickets.map((ticket) =>
    rescheduleTicket(ticket, oldStart, newStart, isDraft.value),
  );
}

function showFailure(): void {
  if (failure.value?.code === "event-has-orders") {
    const isEntryRule = ["minimumAge", "lastEntry"].includes(failure.value.field ?? "");
    return showToast(t(isEntryRule ? "editor.hasOrdersEntry" : "editor.hasOrders"), "bad");
  }
  if (failure.value?.code === "date-taken") return showToast(t("series.error.date-taken"), "bad");
  if (failure.value?.field === "publishAt") return showToast(t("publication.afterStart"), "bad");
  if (needsPayoutAccount.value) return showToast(t("editor.payoutRequired"), "bad");
  const restriction = moderationError(failure.value);
  if (restriction) return showToast(restriction, "bad");
  const isInUse = failure.value?.status === 409;
  return showToast(t(isInUse ? "editor.ticketInUse" : "problem.notSaved"), "bad");
}

/** Saves the event without publishing it, and returns whether that succeeded. */
async function saveIf(isComplete: boolean): Promise<boolean> {
  if (!isComplete) return false;
  const isSaved = await save();
  if (!isSaved) showFailure();
  return isSaved;
}

async function publish(): Promise<void> {
  const wasDraft = isDraft.value;
  isPublishing.value = true;
  const isSaved = await save("PUBLISHED");
  isPublishing.value = false;
  if (!isSaved) return showFailure();
  if (!wasDraft) showToast(t("editor.changed"));
  await router.push({ name: wasDraft ? "shareEvent" : "event", params: { id: id.value } });
}

if (saving.isRestored) showToast(t("editor.restored"));
watch(id, (createdId) => isLeaving.value || emit("created", createdId));
onUnmounted(() => URL.revokeObjectURL(poster.value));
</script>

<template>
  <div class="editor">
    <form class="stack large" @submit.prevent>
      <SaveState :state="state" :failure="failure" class="state" />
      <MeasureNotice
        v-if="start.event.isHidden"
        kind="hidden"
        :owner-id="start.event.creatorId ?? ''"
      />
      <TextFields
        id="event-title"
        v-model:title="form.title"
        v-model:description="form.description"
        :saved="saved"
      />
      <PosterField id="event-poster" :url="poster" @choose="selectPoster" />
      <p v-if="!isOwner" class="notice">{{ t("editor.notOwner") }}</p>
      <template v-else>
        <ScheduleFields
          id="event-date"
          v-model="form.when"
          :has-started="start.event.ongoing === true"
          @move="rescheduleSales"
        />
        <VenueFields id="event-place" v-model="form.place" v-model:time-zone="form.when.timeZone" />
        <TicketList
          id="event-tickets"
          v-model="form.tickets"
          v-model:currency="form.currency"
          :is-public="!isDraft"
          :stored-types="start.types"
        >
          <PayoutNotice
            v-if="hasPaidTickets"
            id="event-payouts"
            :is-rejected="needsPayoutAccount"
            @activated="saveRejectedDraft"
          />
          <ApprovalNotice
            id="event-approval"
            tabindex="-1"
            :is-rejected="needsApproval"
            @approved="saveRejectedDraft"
          />
          <p v-if="saved.tickets.length">
            <RouterLink :to="{ name: 'organizerSelling', query: { event: id } }">{{
              t("editor.sellingTools")
            }}</RouterLink>
          </p>
        </TicketList>
        <RefundPolicyFields
          v-if="showsRefundPolicy"
          id="event-refundPolicy"
          v-model="form.refundPolicy"
        />
      </template>
      <div>
        <OptionalSection :title="t('event.lineup')" :values="form.lineup.map(({ name }) => name)">
          <LineupFields id="event-lineup" v-model="form.lineup" />
        </OptionalSection>
        <OptionalSection
          :title="t('event.entry')"
          :values="[
            form.minimumAge ? `${form.minimumAge}+` : '',
            form.lastEntry,
            form.dressCode,
            form.accessibility,
          ]"
        >
          <EntryFields
            v-model:minimum-age="form.minimumAge"
            v-model:last-entry="form.lastEntry"
            v-model:dress-code="form.dressCode"
            v-model:accessibility="form.accessibility"
            :is-owner="isOwner"
          />
        </OptionalSection>
        <OptionalSection :title="t('filter.tags')" :values="form.tags.map(tagName)">
          <TagFields v-model="form.tags" />
        </OptionalSection>
        <template v-if="isOwner">
          <OptionalSection
            :title="t('editor.collaborators')"
            :values="[String(form.collaborators.length || '')]"
          >
            <CollaboratorFields
              v-model="form.collaborators"
              :accepted="start.event.collaboratorIds"
            />
          </OptionalSection>
          <OptionalSection
            :title="t('editor.visibility')"
            :values="[t(form.unlisted ? 'event.unlisted' : 'editor.public')]"
          >
            <VisibilityFields v-model="form.unlisted" />
          </OptionalSection>
        </template>
      </div>
    </form>
    <aside class="stack">
      <EventPreview :id="id" :form="form" :poster="poster" :is-draft="isDraft" />
      <VerifyEmail
        v-if="needsEmail"
        id="event-email"
        @retry="isDraft ? save('DRAFT') : publish()"
      />
      <PublishPanel
        v-if="isOwner || !isDraft"
        :id="id"
        :form="form"
        :saved="saved"
        :has-poster="poster !== ''"
        :is-draft="isDraft"
        :is-changed="hasChangesToSave || failure !== null"
        :is-busy="isPublishing"
        :seller-requirements="sellerRequirements"
        @publish="publish"
      >
        <template v-if="isOwner" #default="{ checkComplete }">
          <ScheduleButton
            v-if="isDraft"
            :id="id"
            :stored="start.event"
            :time-zone="form.when.timeZone"
            :prepare="() => saveIf(checkComplete())"
          />
          <template v-if="canForAllEvents('edit-events') && !start.event.ongoing">
            <ApplyToLater
              v-if="start.event.seriesId"
              :id="id"
              :series-id="start.event.seriesId"
              :is-saved="isDraft || !hasChangesToSave"
              :prepare="() => saveIf(checkComplete())"
            />
            <RepeatButton
              v-else
              :id="id"
              :night-of="nightOf(form.when)"
              :prepare="() => saveIf(checkComplete())"
            />
          </template>
        </template>
      </PublishPanel>
      <EditorActions
        :id="id"
        :start="start"
        :is-draft="isDraft"
        :is-owner="isOwner"
        @removed="saving.discard"
      />
    </aside>
  </div>
</template>

<style scoped>
.state {
  position: sticky;
  inset-block-start: var(--header);
  z-index: 1;
  padding-block: 0.35rem;
  background: var(--ground);
}

form :deep(legend) {
  padding: 0;
  margin-block-end: var(--gap-small);
}

@media (width < 60rem) {
  aside {
    margin-block-start: var(--gap-large);
  }
}

@media (width >= 60rem) {
  .editor {
    display: grid;
    grid-template-columns: minmax(0, 1fr) 20rem;
    gap: var(--gap-large);
    align-items: start;
  }

  aside {
    position: sticky;
    inset-block-start: calc(var(--header) + 1rem);
    max-block-size: calc(100dvh - var(--header) - 2rem);
    overflow-y: auto;
  }
}
</style>
