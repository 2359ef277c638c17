<script setup lang="ts">
/** The organizer's subscribers: segments, export, import, and each contact's record of consent. */
import { computed, ref } from "vue";
import { useDebounced } from "@/api/debounce";
import { uniqueItems } from "@/api/pagination";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import FormField from "@/kit/components/FormField.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import ContactRow from "@/workspace/audience/ContactRow.vue";
import { exportSubscribers, useContacts } from "@/workspace/audience/contacts";
import ImportForm from "@/workspace/audience/ImportForm.vue";
import SegmentFields from "@/workspace/audience/SegmentFields.vue";
import { everyone, useAudience } from "@/workspace/audience/segments";
import AudienceTabs from "@/workspace/campaigns/AudienceTabs.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const { data: audience } = useAudience();
const segment = ref(everyone());
// An address is personal data, so the search is not stored in the URL.
const searchText = ref("");
const address = useDebounced(searchText);
const list = useContacts(() => address.value.trim());
const contacts = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const isImporting = ref(false);
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <WorkspaceLayout :title="t('audience.title')">
    <template #actions>
      <button
        type="button"
        class="button"
        :disabled="!audience || isSuspended"
        @click="isImporting = true"
      >
        {{ t("audience.import") }}
      </button>
    </template>
    <AudienceTabs current="subscribers" />
    <p class="quiet prose">{{ t("audience.hint") }}</p>
    <section v-if="audience?.subscribers" class="panel stack">
      <h2>{{ t("audience.segment") }}</h2>
      <SegmentFields v-model="segment" />
      <p>
        <button
          type="button"
          class="button"
          :disabled="isSuspended"
          @click="exportSubscribers(segment)"
        >
          {{ t("ticketing.csv") }}
        </button>
      </p>
    </section>
    <section class="stack">
      <h2>{{ t("audience.contacts") }}</h2>
      <FormField v-slot="{ bind }" :label="t('audience.search')">
        <input
          v-model="searchText"
          v-bind="bind"
          type="search"
          maxlength="254"
          autocomplete="off"
        />
      </FormField>
      <QueryResult :query="list">
        <template v-if="contacts.length">
          <ul class="contacts">
            <li v-for="contact in contacts" :key="contact.id"><ContactRow :contact="contact" /></li>
          </ul>
          <LoadMoreButton :list="list" />
        </template>
        <EmptyNotice
          v-else
          role="status"
          :text="t(address ? 'audience.noMatches' : 'audience.empty')"
        />
      </QueryResult>
    </section>
    <ModalDialog v-model="isImporting" :title="t('audience.importTitle')">
      <ImportForm v-if="audience" :declaration="audience.declaration" />
    </ModalDialog>
  </WorkspaceLayout>
</template>

<style scoped>
.contacts {
  border-block-start: 1px solid var(--line);
}
</style>
