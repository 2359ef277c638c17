<script setup lang="ts">
/** A dialog for creating a draft from a previous event. */
import { computed, ref } from "vue";
import { uniqueItems } from "@/api/pagination";
import DuplicateDialog from "@/events/editor/actions/DuplicateDialog.vue";
import { usePreviousEvents } from "@/events/editor/queries";
import { formatVenue } from "@/events/venueLabel";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";

const isOpen = ref(false);
const list = usePreviousEvents();
const events = computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId));
</script>

<template>
  <button type="button" class="button" @click="isOpen = true">
    {{ t("editor.copyPrevious") }}
  </button>
  <ModalDialog v-model="isOpen" :title="t('editor.copyPrevious')">
    <p class="quiet">{{ t("editor.copyPreviousHint") }}</p>
    <QueryResult :query="list">
      <DuplicateDialog v-if="events.length" v-slot="{ start, isBusy }"
        ><ul class="stack small list">
          <li v-for="event in events" :key="event.eventId">
            <button
              type="button"
              class="button"
              :aria-disabled="isBusy"
              @click="start(event.eventId)"
            >
              <span>{{ event.title || t("event.untitled") }}</span>
              <span class="quiet small">{{
                [formatDay(event), formatVenue(event)].filter(Boolean).join(" · ")
              }}</span>
            </button>
          </li>
        </ul></DuplicateDialog
      >
      <EmptyNotice v-else :text="t('editor.noPreviousEvents')" />
    </QueryResult>
    <LoadMoreButton :list="list" />
  </ModalDialog>
</template>

<style scoped>
li .button {
  display: grid;
  justify-content: start;
  justify-items: start;
  inline-size: 100%;
  border-radius: var(--radius);
  text-align: start;
}
</style>
