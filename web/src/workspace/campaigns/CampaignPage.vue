<script setup lang="ts">
/** One campaign: its state, progress, actions and preview, or the form that edits it. */
import { computed, nextTick, onUnmounted, ref, watch } from "vue";
import { useRoute } from "vue-router";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, tOr } from "@/kit/language";
import AudienceTabs from "@/workspace/campaigns/AudienceTabs.vue";
import CampaignActions from "@/workspace/campaigns/CampaignActions.vue";
import CampaignForm from "@/workspace/campaigns/CampaignForm.vue";
import CampaignPreview from "@/workspace/campaigns/CampaignPreview.vue";
import CampaignStatus from "@/workspace/campaigns/CampaignStatus.vue";
import { useCampaign, useRefresh, useSetup } from "@/workspace/campaigns/queries";
import SetupNotice from "@/workspace/campaigns/SetupNotice.vue";
import { formatCount } from "@/workspace/reports/numbers";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const POLL_INTERVAL_MS = 3_000;
const COUNTS = ["recipients", "sent", "skipped", "failed", "bounces", "complaints"] as const;

const query = useCampaign(String(useRoute().params.id));
const setupQuery = useSetup();
const refresh = useRefresh();
const isEditing = ref(false);
const status = computed(() => query.data.value?.status);
const explanation = computed(() =>
  tOr(`campaigns.${status.value ?? ""}.${query.data.value?.reason ?? ""}`, ""),
);

const timer = setInterval(() => {
  if (!document.hidden && (status.value === "sending" || status.value === "scheduled"))
    void query.refetch();
}, POLL_INTERVAL_MS);
onUnmounted(() => clearInterval(timer));

// A change of state or of the form can remove the focused button.
watch([status, isEditing], async (_, [previous]) => {
  if (!previous) return;
  void setupQuery.refetch();
  await nextTick();
  if (document.activeElement === document.body)
    document.querySelector("h1")?.focus({ preventScroll: true });
});

async function closeForm(): Promise<void> {
  await refresh();
  isEditing.value = false;
}
</script>

<template>
  <WorkspaceLayout :title="query.data.value?.subject ?? t('campaigns.title')">
    <AudienceTabs current="campaigns" />
    <QueryResult v-slot="{ data: campaign }" :query>
      <QueryResult v-slot="{ data: setup }" :query="setupQuery">
        <CampaignForm v-if="isEditing" :campaign :setup @saved="closeForm" @cancel="closeForm" />
        <template v-else>
          <div class="stack">
            <div role="status"><CampaignStatus :campaign /></div>
            <SetupNotice v-if="campaign.status !== 'done'" :setup />
            <p v-if="explanation" class="notice">{{ explanation }}</p>
            <CampaignActions :campaign :setup @edit="isEditing = true" />
          </div>
          <dl v-if="campaign.startedAt" class="number">
            <div v-for="name in COUNTS" :key="name" class="panel">
              <dt class="quiet small">{{ t(`campaigns.count.${name}`) }}</dt>
              <dd>{{ formatCount(campaign.counts[name]) }}</dd>
            </div>
          </dl>
          <section class="stack">
            <h2>{{ t("campaigns.preview") }}</h2>
            <CampaignPreview :campaign />
          </section>
        </template>
      </QueryResult>
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(8.5rem, 1fr));
  gap: 0.75rem;
}

dl .panel {
  padding: 0.75rem 1rem;
}

dd {
  font: 700 var(--step-1) / 1.3 var(--display);
}
</style>
