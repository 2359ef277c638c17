<script setup lang="ts">
/** The page for creating or editing an event. */
import { computed, ref, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import EditorActions from "@/events/editor/actions/EditorActions.vue";
import PreviousEvents from "@/events/editor/actions/PreviousEvents.vue";
import EndedEvent from "@/events/editor/EndedEvent.vue";
import EventEditor from "@/events/editor/EventEditor.vue";
import { useEditorData } from "@/events/editor/queries";
import type { EditorData } from "@/events/editor/saving/saving";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import SuspensionNotice from "@/moderation/SuspensionNotice.vue";
import { organizerId } from "@/teams/acting";

const EMPTY: EditorData = { event: {}, types: [] };
const route = useRoute();
const router = useRouter();
const id = computed(() => String(route.params.id ?? route.query.draft ?? ""));
const openedId = ref(id.value);
const editorKey = ref(0);
const editorData = useEditorData(() => openedId.value);
let createdId: string | undefined;
const isSuspended = useIsOrganizerSuspended();

/** Adds the new draft's ID to the query string. Changing the path would remount the page. */
function onCreated(newId: string): void {
  createdId = newId;
  void router.replace({ query: { draft: newId } });
}

function mayEdit({ event }: EditorData): boolean {
  return [event.creatorId, ...(event.collaboratorIds ?? [])].includes(organizerId.value);
}

watch(id, (next) => {
  if (next === createdId) return;
  createdId = undefined;
  openedId.value = next;
  editorKey.value += 1;
});
</script>

<template>
  <div class="page stack">
    <header class="row apart">
      <PageTitle :title="t(route.params.id ? 'editor.editTitle' : 'nav.publish')" />
      <PreviousEvents v-if="!id && !isSuspended" />
    </header>
    <SuspensionNotice v-if="isSuspended" />
    <EventEditor
      v-if="!openedId && !isSuspended"
      :key="editorKey"
      :start="EMPTY"
      @created="onCreated"
    />
    <QueryResult v-else-if="openedId" v-slot="{ data }" :query="editorData">
      <p v-if="!mayEdit(data)" class="notice bad">{{ t("problem.forbidden") }}</p>
      <EditorActions
        v-else-if="isSuspended"
        :id="openedId"
        :start="data"
        :is-draft="false"
        :is-owner="data.event.status === 'PUBLISHED' && data.event.creatorId === organizerId"
      />
      <EventEditor
        v-else-if="data.event.status === 'DRAFT' || data.event.status === 'PUBLISHED'"
        :key="editorKey"
        :start="data"
      />
      <EndedEvent v-else :start="data" />
    </QueryResult>
  </div>
</template>
