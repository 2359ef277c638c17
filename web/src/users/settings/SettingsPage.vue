<script setup lang="ts">
/** The account settings page. */
import CityChoice from "@/events/CityChoice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import PictureSettings from "@/users/profile/PictureSettings.vue";
import ProfileForm from "@/users/profile/ProfileForm.vue";
import { session } from "@/users/session";
import AccountDeletion from "@/users/settings/AccountDeletion.vue";
import AppearanceSettings from "@/users/settings/AppearanceSettings.vue";
import BlockedUsers from "@/users/settings/BlockedUsers.vue";
import CalendarFeed from "@/users/settings/CalendarFeed.vue";
import DataExport from "@/users/settings/DataExport.vue";
import MutedSettings from "@/users/settings/MutedSettings.vue";
import PasswordForm from "@/users/settings/PasswordForm.vue";
import PrivacySettings from "@/users/settings/PrivacySettings.vue";
import SecurityLinks from "@/users/settings/SecurityLinks.vue";

const SECTIONS = {
  profile: [PictureSettings, ProfileForm],
  look: [AppearanceSettings],
  privacy: [PrivacySettings, BlockedUsers],
  feed: [CityChoice, MutedSettings, CalendarFeed],
  security: [PasswordForm, SecurityLinks],
  data: [DataExport, AccountDeletion],
} as const;
</script>

<template>
  <div v-if="session" class="page settings">
    <header class="stack">
      <PageTitle :title="t('nav.settings')" />
      <nav class="row small" :aria-label="t('users.sections')">
        <RouterLink
          v-for="(_, name) in SECTIONS"
          :key="name"
          :to="{ hash: `#${name}` }"
          class="chip"
        >
          {{ t(`users.section.${name}`) }}
        </RouterLink>
        <RouterLink :to="{ name: 'notifications' }" class="chip">{{
          t("nav.notifications")
        }}</RouterLink>
      </nav>
    </header>
    <div class="stack large">
      <section v-for="(panels, name) in SECTIONS" :id="name" :key="name" class="stack">
        <h2>{{ t(`users.section.${name}`) }}</h2>
        <component :is="panel" v-for="(panel, index) in panels" :key="index" class="panel" />
      </section>
    </div>
  </div>
</template>

<style scoped>
.settings {
  display: grid;
  gap: var(--gap-large);
  max-inline-size: 64rem;
}

@media (width >= 60rem) {
  .settings {
    grid-template-columns: 14rem minmax(0, 1fr);
  }

  header {
    position: sticky;
    inset-block-start: calc(var(--header) + 1.5rem);
    align-self: start;
  }

  /* Use a smaller heading so that a long translation fits the column. */
  header :deep(h1) {
    font-size: var(--step-2);
  }
}
</style>
