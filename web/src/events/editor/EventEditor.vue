<script setup lang="ts">
/** An event that is being written, beside what it will look like and what it still lacks. */
import { computed, onUnmounted, ref, watch } from "vue";
import { useRouter } from "vue-router";
import CollaboratorFields from "@/events/editor/CollaboratorFields.vue";
import { hasOwnPoster } from "@/events/editor/actions/duplicate";
import EditorActions from "@/events/editor/actions/EditorActions.vue";
import EventPreview from "@/events/editor/EventPreview.vue";
import { useLeaving } from "@/events/editor/saving/leaving";
import PosterField from "@/events/editor/poster/PosterField.vue";
import PublishPanel from "@/events/editor/PublishPanel.vue";
import SaveState from "@/events/editor/saving/SaveState.vue";
import { useSaving, type Start } from "@/events/editor/saving/saving";
import TagFields from "@/events/editor/TagFields.vue";
import TextFields from "@/events/editor/TextFields.vue";
import TicketList from "@/events/editor/tickets/TicketList.vue";
import WhenFields from "@/events/editor/when/WhenFields.vue";
import WhereFields from "@/events/editor/where/WhereFields.vue";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { userId } from "@/users/session";
import { rescheduled } from "@/events/editor/tickets/tickets";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

const { start } = defineProps<{ start: Start }>();
const emit = defineEmits<{ made: [id: string] }>();

const router = useRouter();
const saving = useSaving(start);
const { id, form, saved, picture, state, failure, isDraft, isUnsent, save } = saving;
const isLeaving = useLeaving(saving);

const poster = ref(hasOwnPoster(start.event) ? (start.event.poster ?? "") : "");
const isPublishing = ref(false);
const isOwner = computed(
  () => !id.value || (start.event.creatorId ?? userId.value) === userId.value,
);

function choose(chosen: Blob): void {
  URL.revokeObjectURL(poster.value);
  poster.value = URL.createObjectURL(chosen);
  picture.value = chosen;
}

function moveSales(oldStart: string, newStart: string): void {
  form.tickets = form.tickets.map((ticket) => rescheduled(ticket, oldStart, newStart));
}

async function publish(): Promise<void> {
  const wasDraft = isDraft.value;
  isPublishing.value = true;
  const isSaved = await save("PUBLISHED");
  isPublishing.value = false;
  if (!isSaved) {
    if (failure.value?.code === "event-has-orders") return tell(t("editor.hasOrders"), "bad");
    const isInUse = failure.value?.status === 409;
    return tell(t(isInUse ? "editor.ticketInUse" : "problem.notSaved"), "bad");
  }
  tell(t(wasDraft ? "editor.published" : "editor.changed"));
  await router.push({ name: "event", params: { id: id.value } });
}

if (saving.isRestored) tell(t("editor.restored"));
watch(id, (made) => isLeaving.value || emit("made", made));
onUnmounted(() => URL.revokeObjectURL(poster.value));
</script>

<template>
  <div class="editor">
    <form class="stack large" @submit.prevent>
      <SaveState :state="state" :failure="failure" class="state" />
      <TextFields
        id="event-title"
        v-model:title="form.title"
        v-model:description="form.description"
        :saved="saved"
      />
      <PosterField id="event-poster" :url="poster" @choose="choose" />
      <p v-if="!isOwner" class="notice">{{ t("editor.notOwner") }}</p>
      <template v-else>
        <WhenFields
          id="event-date"
          v-model="form.when"
          :has-started="start.event.ongoing === true"
          @move="moveSales"
        />
        <WhereFields id="event-place" v-model="form.place" v-model:time-zone="form.when.timeZone" />
        <TicketList
          id="event-tickets"
          v-model="form.tickets"
          v-model:currency="form.currency"
          :is-public="!isDraft"
        />
      </template>
      <TagFields v-model="form.tags" />
      <CollaboratorFields
        v-if="isOwner"
        v-model="form.collaborators"
        :accepted="start.event.collaboratorIds"
      />
    </form>
    <aside class="stack">
      <EventPreview :id="id" :form="form" :poster="poster" :is-draft="isDraft" />
      <VerifyEmail v-if="needsVerification(failure)" @retry="isDraft ? save('DRAFT') : publish()" />
      <PublishPanel
        v-if="isOwner || !isDraft"
        :id="id"
        :form="form"
        :saved="saved"
        :has-poster="poster !== ''"
        :is-draft="isDraft"
        :is-changed="isUnsent || failure !== null"
        :is-busy="isPublishing"
        @publish="publish"
      />
      <EditorActions
        :id="id"
        :start="start"
        :is-draft="isDraft"
        :is-owner="isOwner"
        @removed="saving.end"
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
