<script setup lang="ts">
/** The waiting lists of an event's sold-out ticket types, and the user's places and offers. */
import { computed, useId, useTemplateRef } from "vue";
import { t } from "@/kit/language";
import StickyBar from "@/ticketing/buying/StickyBar.vue";
import { useSaleTerms } from "@/ticketing/queries";
import type { TicketType } from "@/ticketing/types";
import JoinForm from "@/ticketing/waiting-list/JoinForm.vue";
import { useActiveEntries } from "@/ticketing/waiting-list/queries";
import { canJoin, maxPartySize } from "@/ticketing/waiting-list/rules";
import WaitingListEntry from "@/ticketing/waiting-list/WaitingListEntry.vue";
import { userId } from "@/users/session";

const {
  eventId,
  ticketTypes,
  isMainAction = false,
} = defineProps<{
  eventId: string;
  ticketTypes: TicketType[];
  /** Whether nothing is on sale. A phone then shows a link to this panel without scrolling. */
  isMainAction?: boolean;
}>();

const headingId = useId();
const heading = useTemplateRef("heading");
const relevantEventId = () => (ticketTypes.length ? eventId : "");
const { data: terms } = useSaleTerms(relevantEventId);
const entries = useActiveEntries(relevantEventId);
const joinable = computed(() => {
  const saleTerms = terms.value;
  if (!saleTerms || saleTerms.creatorId === userId.value) return [];
  const joinedIds = entries.value.map(({ ticketTypeId }) => ticketTypeId);
  return ticketTypes
    .filter((type) => canJoin(type, saleTerms) && !joinedIds.includes(type.id))
    .map((type) => ({ type, max: maxPartySize(type, saleTerms) }));
});

/** Moves the focus to the heading, because joining and leaving remove the focused button. */
function focusHeading(): void {
  heading.value?.focus({ preventScroll: true });
}

function reveal(): void {
  heading.value?.scrollIntoView();
  focusHeading();
}
</script>

<template>
  <section v-if="entries.length || joinable.length" class="stack" :aria-labelledby="headingId">
    <h2 :id="headingId" ref="heading" tabindex="-1">{{ t("waitingList.title") }}</h2>
    <WaitingListEntry
      v-for="entry in entries"
      :key="entry.id"
      :entry="entry"
      :after-leave="focusHeading"
    />
    <template v-if="joinable.length">
      <p class="quiet small">{{ t("waitingList.hint") }}</p>
      <JoinForm
        v-for="{ type, max } in joinable"
        :key="type.id"
        :type="type"
        :max="max"
        :after-join="focusHeading"
      />
    </template>
    <StickyBar v-if="isMainAction" :text="t('ticketing.soldOut')">
      <a :href="`#${headingId}`" class="button main" @click.prevent="reveal">
        {{ t(entries.length ? "waitingList.title" : "waitingList.join") }}
      </a>
    </StickyBar>
  </section>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}
</style>
