<script setup lang="ts">
/** Lets an organization accept or decline invitations to collaborate. */
import { computed, useTemplateRef } from "vue";
import { itemsOf } from "@/api/pages";
import { useCollaboration, useInvitations } from "@/events/invitations/invitations";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { useKeptFocus } from "@/kit/focus";
import { t } from "@/kit/language";
import { moment } from "@/kit/time";
import UserName from "@/users/UserName.vue";

const list = useInvitations();
const invitations = computed(() => itemsOf(list.data.value, ({ eventId }) => eventId));
const { mutate: accept } = useCollaboration("accepted");
const { mutate: decline } = useCollaboration("declined");
useKeptFocus(useTemplateRef("page"));
</script>

<template>
  <div ref="page" class="page narrow stack" tabindex="-1">
    <PageTitle :title="t('invitations.title')" />
    <LoadedData :query="list">
      <p class="quiet">{{ t(invitations.length ? "invitations.hint" : "invitations.none") }}</p>
      <article
        v-for="{ eventId, title, date, creatorId } in invitations"
        :key="eventId"
        class="panel stack small"
      >
        <h2>{{ title || t("event.untitled") }}</h2>
        <p v-if="date" class="quiet">{{ moment(date) }}</p>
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
      <MoreButton :list="list" />
    </LoadedData>
  </div>
</template>
