<script setup lang="ts">
/** The organization's public profile and saved venues. */
import SavedVenues from "@/events/venues/SavedVenues.vue";
import { t } from "@/kit/language";
import PictureSettings from "@/users/profile/PictureSettings.vue";
import ProfileForm from "@/users/profile/ProfileForm.vue";
import { userId } from "@/users/session";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";
</script>

<template>
  <WorkspaceLayout :title="t('nav.settings')">
    <template #actions>
      <RouterLink :to="{ name: 'user', params: { id: userId } }" class="button">{{
        t("workspace.viewProfile")
      }}</RouterLink>
      <RouterLink :to="{ name: 'settings' }" class="button">{{
        t("workspace.accountSettings")
      }}</RouterLink>
    </template>
    <div class="columns stack large">
      <section class="stack">
        <h2>{{ t("workspace.publicProfile") }}</h2>
        <PictureSettings class="panel" />
        <ProfileForm class="panel" />
      </section>
      <SavedVenues />
    </div>
  </WorkspaceLayout>
</template>

<style scoped>
@media (width >= 76rem) {
  .columns {
    grid-template-columns: repeat(2, minmax(0, 1fr));
  }
}
</style>
