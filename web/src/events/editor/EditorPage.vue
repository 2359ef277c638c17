<script setup lang="ts">
/** Writes a new event, or changes one. */
import { computed, ref, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import EarlierEvents from "@/events/editor/actions/EarlierEvents.vue";
import EndedEvent from "@/events/editor/EndedEvent.vue";
import EventEditor from "@/events/editor/EventEditor.vue";
import { useStart } from "@/events/editor/queries";
import type { Start } from "@/events/editor/saving/saving";
import LoadedData from "@/kit/components/LoadedData.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const EMPTY: Start = { event: {}, types: [] };
const route = useRoute();
const router = useRouter();
const id = computed(() => String(route.params.id ?? route.query.draft ?? ""));
const opened = ref(id.value);
const openings = ref(0);
const loaded = useStart(() => opened.value);
let made: string | undefined;

/** Notes the new draft in the address, whose path stays: another one would be another page. */
function remember(newId: string): void {
  made = newId;
  void router.replace({ query: { draft: newId } });
}

function mayEdit({ event }: Start): boolean {
  return [event.creatorId, ...(event.collaboratorIds ?? [])].includes(userId.value);
}

watch(id, (next) => {
  if (next === made) return;
  made = undefined;
  opened.value = next;
  openings.value += 1;
});
</script>

<template>
  <div class="page stack">
    <header class="row apart">
      <PageTitle :title="t(route.params.id ? 'editor.editTitle' : 'nav.publish')" />
      <EarlierEvents v-if="!id" />
    </header>
    <EventEditor v-if="!opened" :key="openings" :start="EMPTY" @made="remember" />
    <LoadedData v-else v-slot="{ data }" :query="loaded">
      <p v-if="!mayEdit(data)" class="notice bad">{{ t("problem.forbidden") }}</p>
      <EventEditor
        v-else-if="data.event.status === 'DRAFT' || data.event.status === 'PUBLISHED'"
        :key="openings"
        :start="data"
      />
      <EndedEvent v-else :start="data" />
    </LoadedData>
  </div>
</template>
