<script setup lang="ts">
/** Lets an organization accept or decline invitations to collaborate. */
import { computed, useTemplateRef } from "vue";
import { uniqueItems } from "@/api/pagination";
import { useCollaboration, useInvitations } from "@/events/invitations/invitations";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import UserName from "@/users/UserName.vue";

const list = useInvitations();
const invitations = computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId));
const { mutate: accept } = useCollaboration("accepted");
const { mutate: decline } = useCollaboration("declined");
useFocusFallback(useTemplateRef("page"));
</script>

<template>
  <div ref="page" class="page narrow stack" tabindex="-1">
    <PageTitle :title="t('invitations.title')" />
    <QueryResult :query="list">
      <p class="quiet">{{ t(invitations.length ? "invitations.hint" : "invitations.none") }}</p>
      <article
        v-for="{ eventId, title, date, creatorId } in invitations"
        :key="eventId"
        class="panel stack small"
      >
        <h2>{{ title || t("event.untitled") }}</h2>
        <p v-if="date" class="quiet">{{ formatDateTime(date) }}</p>
        <UserName :id="creatorId" />
        <p class="row small">
          <button type="button" class="button main" @click="accept(eventId)">
            {{ t("invitations.accept") }}
          </button>
          <button type="button" class="button" @click="decline(eventId)">
            {{ t("invitations.decline") }}
          </button>
        </p>
      </article>
      <LoadMoreButton :list="list" />
    </QueryResult>
  </div>
</template>
