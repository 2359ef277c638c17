<script setup lang="ts">
/** A campaign's subject. Without access to it, or for an invented ID, the end of the ID is shown. */
import { useQuery } from "@pinia/colada";
import { body, notifications } from "@/api/client";
import { canForAllEvents, organizerId } from "@/teams/acting";

const SHORT_ID_LENGTH = 8;

const { id } = defineProps<{ id: string }>();

const { data: subject, isLoading } = useQuery({
  key: () => ["campaigns", organizerId.value, "subject", id],
  query: async () => {
    const params = { path: { campaign_id: id } };
    return (await body(notifications.GET("/campaigns/{campaign_id}", { params }))).subject;
  },
  enabled: () => canForAllEvents("manage-audience"),
});
</script>

<template>
  <RouterLink v-if="subject" :to="{ name: 'organizerCampaign', params: { id } }" dir="auto">
    {{ subject }}
  </RouterLink>
  <span v-else translate="no">{{ isLoading ? "…" : `…${id.slice(-SHORT_ID_LENGTH)}` }}</span>
</template>
