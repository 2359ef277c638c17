<script setup lang="ts">
/** The event page. Its URL holds the event's slug, or its ID if it has no slug. */
import { useRoute } from "vue-router";
import EventDetails from "@/events/details/EventDetails.vue";
import HiddenEvent from "@/events/details/HiddenEvent.vue";
import { eventKey, useEvent } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useRememberedRef } from "@/kit/promoterRef";
import { useReadableUrl } from "@/kit/readableUrl";
import { userId } from "@/users/session";

const idOrSlug = String(useRoute().params.id);
const event = useEvent(() => idOrSlug);
const isRedirecting = useReadableUrl(event.data, eventRoute, eventKey);
useRememberedRef(() => (isRedirecting.value ? undefined : event.data.value?.creatorId));
</script>

<template>
  <div class="page">
    <QueryResult v-if="!isRedirecting" v-slot="{ data }" :query="event" page>
      <HiddenEvent v-if="data.isHidden && data.creatorId !== userId" :event="data" />
      <EventDetails v-else :event="data" />
    </QueryResult>
  </div>
</template>
