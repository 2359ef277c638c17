<script setup lang="ts">
/** The organization's public profile and saved venues. */
import SavedVenues from "@/events/venues/SavedVenues.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { acting, can, organizerId } from "@/teams/acting";
import PictureSettings from "@/users/profile/PictureSettings.vue";
import ProfileForm from "@/users/profile/ProfileForm.vue";
import { useUser } from "@/users/queries";
import { usePaymentSettings } from "@/workspace/payouts/queries";
import SellerSetup from "@/workspace/payouts/SellerSetup.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const organization = useUser(() => (acting.value && can("edit-profile") ? organizerId.value : ""));
const { data: settings } = usePaymentSettings();
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <WorkspaceLayout :title="t('nav.settings')">
    <template #actions>
      <RouterLink :to="{ name: 'user', params: { id: organizerId } }" class="button">{{
        t("workspace.viewProfile")
      }}</RouterLink>
      <RouterLink v-if="!acting" :to="{ name: 'settings' }" class="button">{{
        t("workspace.accountSettings")
      }}</RouterLink>
    </template>
    <fieldset class="columns stack large" :disabled="isSuspended">
      <section v-if="can('edit-profile')" class="stack">
        <h2>{{ t("workspace.publicProfile") }}</h2>
        <PictureSettings class="panel" />
        <QueryResult v-if="acting" v-slot="{ data }" :query="organization">
          <ProfileForm class="panel" :organization="data" />
        </QueryResult>
        <ProfileForm v-else class="panel" />
      </section>
      <SavedVenues />
      <!-- Without payments there is no payouts page, but organizations can still be verified. -->
      <SellerSetup
        v-if="settings?.payoutMode === 'none' && can('manage-payouts')"
        payout-mode="none"
      />
    </fieldset>
  </WorkspaceLayout>
</template>

<style scoped>
@media (width >= 76rem) {
  .columns {
    grid-template-columns: repeat(2, minmax(0, 1fr));
  }
}
</style>
