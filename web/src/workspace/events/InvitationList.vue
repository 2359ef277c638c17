<script setup lang="ts">
/** Lets an organization accept or decline invitations to collaborate. */
import { computed, useTemplateRef } from "vue";
import { uniqueItems } from "@/api/pagination";
import { useCollaboration, useInvitations } from "@/events/invitations/invitations";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { useIsOrganizerSuspended } from "@/moderation/status";
import UserName from "@/users/UserName.vue";

const list = useInvitations();
const invitations = computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId));
const { mutate: accept } = useCollaboration("accepted");
const { mutate: decline } = useCollaboration("declined");
useFocusFallback(useTemplateRef("container"));
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <div ref="container" class="stack" tabindex="-1">
    <QueryResult :query="list">
      <p v-if="invitations.length" class="quiet">{{ t("invitations.hint") }}</p>
      <EmptyNotice v-else class="panel" :text="t('invitations.none')" />
      <article
        v-for="{ eventId, title, date, creatorId } in invitations"
        :key="eventId"
        class="panel stack small"
      >
        <h3>{{ title || t("event.untitled") }}</h3>
        <p v-if="date" class="quiet">{{ formatDateTime(date) }}</p>
        <UserName :id="creatorId" />
        <p class="row small">
          <button
            type="button"
            class="button main"
            :disabled="isSuspended"
            @click="accept(eventId)"
          >
            {{ t("invitations.accept") }}
          </button>
          <button type="button" class="button" :disabled="isSuspended" @click="decline(eventId)">
            {{ t("invitations.decline") }}
          </button>
        </p>
      </article>
      <LoadMoreButton :list="list" />
    </QueryResult>
  </div>
</template>
