<script setup lang="ts">
/** The publishing checklist and the button that publishes an event or saves its changes. */
import { useQueryCache } from "@pinia/colada";
import { computed, watch } from "vue";
import {
  changeImpact,
  unmetRequirements,
  REQUIREMENTS,
  type Form,
  type Requirement,
} from "@/events/editor/form";
import { zoneLabel } from "@/events/editor/schedule/schedule";
import ScheduleChanges from "@/events/editor/tickets/ScheduleChanges.vue";
import { serverNow } from "@/kit/clock";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { useSoldCount } from "@/ticketing/queries";
import { sellerKey } from "@/workspace/payouts/queries";
import type { SellerRequirement } from "@/workspace/payouts/requirements";

const { id, form, saved, hasPoster, isDraft, isChanged, isBusy, sellerRequirements } = defineProps<{
  id: string;
  form: Form;
  saved: Form;
  hasPoster: boolean;
  isDraft: boolean;
  isChanged: boolean;
  isBusy: boolean;
  /** What the organization needs for the paid tickets of this draft. */
  sellerRequirements: { name: SellerRequirement; isMet: boolean }[];
}>();
const emit = defineEmits<{ publish: [] }>();

const cache = useQueryCache();
const unmet = computed(() => [
  ...unmetRequirements(
    form,
    hasPoster,
    new Date(serverNow()).toISOString(),
    isDraft ? undefined : saved.when,
  ),
  ...sellerRequirements.filter(({ isMet }) => !isMet).map(({ name }) => name),
]);
const checklist = computed(() => [
  ...REQUIREMENTS.filter(
    (name) =>
      (name !== "tickets" && name !== "refundPolicy" && name !== "lineup") || form[name].length > 0,
  ),
  ...sellerRequirements.map(({ name }) => name),
]);
const zone = computed(() => zoneLabel(form.when.timeZone));
const impact = computed(() => changeImpact(saved, form));
const { sold, refetch } = useSoldCount(() => id);
// Refresh the sold count for the warnings, because tickets may sell while the editor is open.
watch(
  [() => impact.value.isMoved, () => impact.value.withdrawn.length],
  () => isDraft || void refetch(),
);

function focusField(name: Requirement | SellerRequirement): void {
  // The provider may have finished its review while the editor was open.
  if (name === "payouts") cache.invalidateQueries({ key: sellerKey() }).catch(() => undefined);
  const section = document.getElementById(`event-${name}`);
  const field = ["[aria-invalid], input:invalid", "input", "a, button"]
    .map((selector) => section?.querySelector<HTMLElement>(selector))
    .find(Boolean);
  field?.closest("details")?.setAttribute("open", "");
  (field ?? section)?.focus();
}

/** Returns whether the event is complete. If not, moves the focus to what is missing. */
function checkComplete(): boolean {
  const [first] = unmet.value;
  if (first) focusField(first);
  return !first;
}

function publish(): void {
  if (checkComplete() && !isBusy && (isDraft || isChanged)) emit("publish");
}
</script>

<template>
  <section class="panel stack" :aria-label="t('editor.publishTitle')">
    <h2>{{ t(isDraft ? "editor.publishTitle" : "editor.changesTitle") }}</h2>
    <ul v-if="isDraft || unmet.length" class="stack small list">
      <li v-for="name in checklist" :key="name" class="row small">
        <AppIcon :name="unmet.includes(name) ? 'minus' : 'check'" />
        <button
          v-if="unmet.includes(name)"
          type="button"
          class="button plain"
          @click="focusField(name)"
        >
          {{ t(`editor.needs.${name}`) }}
        </button>
        <span v-else>{{ t(`editor.has.${name}`, { zone }) }}</span>
      </li>
    </ul>
    <p v-if="isDraft && !form.tickets.length" class="small">{{ t("editor.noTickets") }}</p>
    <p v-if="isDraft" class="quiet small">
      {{ t(form.unlisted ? "editor.unlistedHint" : "editor.publishHint") }}
    </p>
    <template v-else-if="isChanged">
      <p v-if="impact.isMoved" class="notice small">
        {{ t("editor.movedHint", { sold: sold() }) }}
      </p>
      <p v-if="impact.allowsWithdrawal && sold() > 0" class="notice bad small">
        {{ t("editor.withdrawalHint") }}
      </p>
      <ScheduleChanges v-if="impact.isMoved" :form="form" :saved="saved" />
      <p v-for="ticket in impact.withdrawn" :key="ticket.id" class="notice bad small">
        {{ t("editor.withdrawnHint", { name: ticket.name, sold: sold(ticket.id) }) }}
      </p>
      <p v-if="!impact.isMoved && !impact.withdrawn.length" class="quiet small">
        {{ t("editor.noNotificationHint") }}
      </p>
    </template>
    <p v-else-if="!unmet.length" class="quiet small">{{ t("editor.unchanged") }}</p>
    <button
      type="button"
      class="button main"
      :aria-disabled="isBusy || unmet.length > 0 || (!isDraft && !isChanged)"
      @click="publish"
    >
      {{ t(isDraft ? "editor.publish" : "editor.saveChanges") }}
    </button>
    <div v-if="$slots.default" class="stack small"><slot :check-complete="checkComplete" /></div>
  </section>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

li {
  flex-wrap: nowrap;
}

svg {
  flex: none;
  inline-size: 1.25rem;
  color: var(--accent);
}

li .button {
  min-block-size: 1.75rem;
  padding: 0;
  text-decoration: underline;
}
</style>
