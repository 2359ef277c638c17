<script setup lang="ts">
/** Begins a new event with one that there was. */
import { computed, ref } from "vue";
import { itemsOf } from "@/api/pages";
import { useDuplicate } from "@/events/editor/actions/duplicate";
import { useEarlierEvents } from "@/events/editor/queries";
import { place } from "@/events/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";
import { day } from "@/kit/time";

const isOpen = ref(false);
const list = useEarlierEvents();
const events = computed(() => itemsOf(list.data.value, ({ eventId }) => eventId));
const { mutate, isLoading } = useDuplicate();
</script>

<template>
  <button type="button" class="button" @click="isOpen = true">{{ t("editor.earlier") }}</button>
  <ModalDialog v-model="isOpen" :title="t('editor.earlier')">
    <p class="quiet">{{ t("editor.earlierHint") }}</p>
    <LoadedData :query="list">
      <ul v-if="events.length" class="stack small list">
        <li v-for="event in events" :key="event.eventId">
          <button
            type="button"
            class="button"
            :aria-disabled="isLoading"
            @click="!isLoading && mutate(event)"
          >
            <span>{{ event.title || t("event.untitled") }}</span>
            <span class="quiet small">{{
              [day(event), place(event)].filter(Boolean).join(" · ")
            }}</span>
          </button>
        </li>
      </ul>
      <EmptyNotice v-else :text="t('editor.noEarlier')" />
    </LoadedData>
    <MoreButton :list="list" />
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
