<script setup lang="ts">
/** The hosts of a guest list, and how much of their allowances they have used. */
import { computed, ref, useTemplateRef } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can, canForAllEvents } from "@/teams/acting";
import HostForm from "@/workspace/door/HostForm.vue";
import { SCOPE_LABELS, usageText, useHosts, type Host } from "@/workspace/door/hosts";

const { eventId } = defineProps<{ eventId: string }>();

const query = useHosts(eventId);
const isOpen = ref(false);
const hostToEdit = ref<Host>();
const isSuspended = useIsOrganizerSuspended();
const scopes = computed((): Host["scope"][] => {
  if (!canForAllEvents("edit-events")) return ["event"];
  return query.data.value?.isInSeries
    ? ["event", "series", "organization"]
    : ["event", "organization"];
});
useFocusFallback(useTemplateRef("section"));

function openForm(host?: Host): void {
  hostToEdit.value = host;
  isOpen.value = true;
}
</script>

<template>
  <QueryResult v-slot="{ data: { items } }" :query>
    <section
      v-if="items.length || can('edit-events')"
      ref="section"
      class="panel stack small"
      tabindex="-1"
    >
      <div class="row apart">
        <div class="details stack small">
          <h2>{{ t("hosts.title") }}</h2>
          <p v-if="!items.length" class="quiet">{{ t("hosts.empty") }}</p>
        </div>
        <button
          v-if="can('edit-events')"
          type="button"
          class="button"
          :disabled="isSuspended"
          @click="openForm()"
        >
          {{ t("hosts.add") }}
        </button>
      </div>
      <ul v-if="items.length" class="stack small">
        <li v-for="host in items" :key="host.id" class="row apart">
          <p class="details">
            <bdi class="strong">{{ host.name }}</bdi> · {{ usageText(host) }}
            <span v-if="host.scope !== 'event'" class="quiet">
              · {{ t(SCOPE_LABELS[host.scope]) }}
            </span>
          </p>
          <button
            v-if="can('edit-events')"
            type="button"
            class="button plain"
            :disabled="isSuspended"
            @click="openForm(host)"
          >
            {{ t("edit") }} <span class="unseen">{{ host.name }}</span>
          </button>
        </li>
      </ul>
      <ModalDialog v-model="isOpen" :title="hostToEdit?.name ?? t('hosts.add')">
        <HostForm :event-id :host="hostToEdit" :scopes @saved="isOpen = false" />
      </ModalDialog>
    </section>
  </QueryResult>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

.details {
  flex: 1 1 9rem;
  overflow-wrap: anywhere;
}
</style>
