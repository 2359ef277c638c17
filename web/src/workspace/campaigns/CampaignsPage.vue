<script setup lang="ts">
/** The organizer's campaigns, newest first. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import AudienceTabs from "@/workspace/campaigns/AudienceTabs.vue";
import CampaignStatus from "@/workspace/campaigns/CampaignStatus.vue";
import { useCampaigns, useSetup } from "@/workspace/campaigns/queries";
import SetupNotice from "@/workspace/campaigns/SetupNotice.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const list = useCampaigns();
const { data: setup } = useSetup();
const campaigns = computed(() => uniqueItems(list.data.value, ({ id }) => id));
</script>

<template>
  <WorkspaceLayout :title="t('campaigns.title')">
    <template #actions>
      <RouterLink :to="{ name: 'newCampaign' }" class="button main">{{
        t("campaigns.new")
      }}</RouterLink>
    </template>
    <AudienceTabs current="campaigns" />
    <SetupNotice v-if="setup" :setup />
    <QueryResult :query="list">
      <div v-if="campaigns.length" class="stack">
        <ul class="campaigns">
          <li v-for="campaign in campaigns" :key="campaign.id">
            <RouterLink
              :to="{ name: 'organizerCampaign', params: { id: campaign.id } }"
              class="row apart"
            >
              <div>
                <p class="strong" dir="auto">{{ campaign.subject }}</p>
                <CampaignStatus :campaign />
              </div>
              <p v-if="campaign.startedAt" class="quiet small number">
                {{ t("campaigns.progress", { ...campaign.counts }) }}
              </p>
            </RouterLink>
          </li>
        </ul>
        <LoadMoreButton :list="list" />
      </div>
      <EmptyNotice v-else role="status" :text="t('campaigns.none')" />
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
.campaigns {
  border-block-start: 1px solid var(--line);
}

li a {
  padding: 0.75rem 0.5rem;
  border-block-end: 1px solid var(--line);
  color: inherit;
  text-decoration: none;
  overflow-wrap: anywhere;
}

li a:hover {
  background: var(--raised);
}
</style>
