<script setup lang="ts">
/** A list of artists. A duplicate stays selected while the search for its target changes. */
import { shallowRef } from "vue";
import CorrectArtist from "@/admin/artists/CorrectArtist.vue";
import { mergeArtist, useAdminArtists, type AdminArtist } from "@/admin/artists/queries";
import OpenCaseButton from "@/admin/cases/OpenCaseButton.vue";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import PagedList from "@/admin/components/PagedList.vue";
import ArtistSummary from "@/events/artists/ArtistSummary.vue";
import { artistRoute } from "@/events/artists/routes";
import { t } from "@/kit/language";
import { moderationLabel } from "@/moderation/labels";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { text } = defineProps<{ text: string }>();

const list = useAdminArtists(() => text);
const duplicate = shallowRef<AdminArtist>();

function isDuplicate({ artistId }: AdminArtist): boolean {
  return duplicate.value?.artistId === artistId;
}

async function merge({ duplicateId, targetId }: { duplicateId: string; targetId: string }) {
  await mergeArtist(duplicateId, targetId);
  duplicate.value = undefined;
  return t("admin.artists.mergeDone");
}
</script>

<template>
  <div v-if="duplicate" class="notice row apart" role="status">
    {{ t("admin.artists.chooseTarget", { name: duplicate.name }) }}
    <button type="button" class="button" @click="duplicate = undefined">
      {{ t("admin.artists.deselect") }}
    </button>
  </div>
  <PagedList v-if="text" v-slot="{ item }" :list="list" :item-key="({ artistId }) => artistId">
    <div class="row apart">
      <ArtistSummary :artist="item" />
      <StatusBadge v-if="item.isHidden" tone="bad">{{
        moderationLabel("measure", "hide")
      }}</StatusBadge>
    </div>
    <div class="row small">
      <ActionDialog
        v-if="duplicate && !isDuplicate(item) && !item.isHidden"
        :label="t('admin.artists.mergeInto')"
        :submit-label="t('admin.artists.merge')"
        :subject="{ duplicateId: duplicate.artistId, targetId: item.artistId }"
        :send="merge"
        tone="main"
      >
        <h3>{{ t("admin.artists.duplicate") }}</h3>
        <ArtistSummary :artist="duplicate" />
        <h3>{{ t("admin.artists.target") }}</h3>
        <ArtistSummary :artist="item" />
        <p class="notice">{{ t("admin.artists.mergeHint") }}</p>
      </ActionDialog>
      <button
        v-else
        type="button"
        class="button"
        @click="duplicate = isDuplicate(item) ? undefined : item"
      >
        {{ t(isDuplicate(item) ? "admin.artists.deselect" : "admin.artists.select") }}
      </button>
      <CorrectArtist :key="`${item.name}\n${item.description}`" :artist="item" />
      <OpenCaseButton target-type="event" :target-id="item.artistId" :name="item.name" />
      <RouterLink v-if="!item.isHidden" :to="artistRoute(item)" class="chip">{{
        t("admin.case.publicPage")
      }}</RouterLink>
    </div>
  </PagedList>
</template>
