<script setup lang="ts">
/** The step after publishing: the event's short link and its QR code. */
import { useRoute } from "vue-router";
import { useEvent } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import { shareLink } from "@/kit/clipboard";
import AppIcon from "@/kit/components/AppIcon.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { can, organizerId } from "@/teams/acting";
import BuyerLink from "@/workspace/selling/BuyerLink.vue";
import { shareUrl } from "@/workspace/selling/links";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const id = String(useRoute().params.id);
const eventQuery = useEvent(() => id);
</script>

<template>
  <WorkspaceLayout :title="t('share.title')">
    <QueryResult v-slot="{ data: event }" :query="eventQuery">
      <p v-if="event.status === 'CANCELLED'" class="notice">{{ t("event.cancelledNotice") }}</p>
      <p v-else-if="!event.shortPath" class="notice">{{ t("share.unavailable") }}</p>
      <div v-else class="share stack">
        <p v-if="event.status === 'PUBLISHED'" class="notice good strong">
          {{ t("share.live", { title: event.title ?? "" }) }}
        </p>
        <BuyerLink
          class="panel"
          :scope="id"
          :label="t('editor.link')"
          :hint="t(event.unlisted ? 'editor.unlistedHint' : 'share.linkHint')"
        />
        <p class="row small">
          <button
            type="button"
            class="button main"
            @click="shareLink(shareUrl(event), event.title ?? '')"
          >
            <AppIcon name="share" />{{ t("event.share") }}
          </button>
          <RouterLink :to="eventRoute(event)" class="button">
            {{ t("workspace.viewEvent") }}
          </RouterLink>
          <RouterLink
            v-if="event.creatorId === organizerId && can('edit-events')"
            :to="{ name: 'organizerSelling', query: { event: event.eventId, tab: 'promoters' } }"
            class="button"
          >
            {{ t("share.promoters") }}
          </RouterLink>
        </p>
      </div>
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
.share {
  max-inline-size: 42rem;
  overflow-wrap: anywhere;
}
</style>
