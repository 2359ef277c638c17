<script setup lang="ts">
/** The form for a new campaign. */
import { useRouter } from "vue-router";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import CampaignForm from "@/workspace/campaigns/CampaignForm.vue";
import { useSetup } from "@/workspace/campaigns/queries";
import SetupNotice from "@/workspace/campaigns/SetupNotice.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const router = useRouter();
const query = useSetup();
</script>

<template>
  <WorkspaceLayout :title="t('campaigns.new')">
    <QueryResult v-slot="{ data: setup }" :query>
      <SetupNotice :setup />
      <CampaignForm
        :setup
        @saved="({ id }) => router.replace({ name: 'organizerCampaign', params: { id } })"
        @cancel="router.push({ name: 'organizerCampaigns' })"
      />
    </QueryResult>
  </WorkspaceLayout>
</template>
