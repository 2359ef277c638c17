<script setup lang="ts">
/** The account settings. Each section has its own URL. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import CityChoice from "@/events/CityChoice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import NotificationPreferences from "@/notifications/NotificationPreferences.vue";
import EmailSubscriptions from "@/ticketing/audience/EmailSubscriptions.vue";
import PictureSettings from "@/users/profile/PictureSettings.vue";
import ProfileForm from "@/users/profile/ProfileForm.vue";
import SecondFactorSettings from "@/users/security/SecondFactorSettings.vue";
import SessionList from "@/users/security/SessionList.vue";
import { session } from "@/users/session";
import AccountDeletion from "@/users/settings/AccountDeletion.vue";
import AppearanceSettings from "@/users/settings/AppearanceSettings.vue";
import BlockedUsers from "@/users/settings/BlockedUsers.vue";
import CalendarFeed from "@/users/settings/CalendarFeed.vue";
import DataExport from "@/users/settings/DataExport.vue";
import EmailForm from "@/users/settings/EmailForm.vue";
import MutedSettings from "@/users/settings/MutedSettings.vue";
import PasswordForm from "@/users/settings/PasswordForm.vue";
import PrivacySettings from "@/users/settings/PrivacySettings.vue";

const SECTIONS = {
  profile: [PictureSettings, ProfileForm],
  preferences: [AppearanceSettings, CityChoice, MutedSettings, CalendarFeed],
  notifications: [NotificationPreferences, EmailSubscriptions],
  privacy: [PrivacySettings, BlockedUsers],
  security: [SecondFactorSettings, PasswordForm, EmailForm, SessionList],
  data: [DataExport, AccountDeletion],
} as const;

const NAMES = Object.keys(SECTIONS) as (keyof typeof SECTIONS)[];

const route = useRoute();
const section = computed(() => NAMES.find((name) => name === route.params.id) ?? "profile");
</script>

<template>
  <div v-if="session" class="page settings">
    <header class="stack">
      <PageTitle :title="t('nav.settings')" />
      <nav class="row small" :aria-label="t('users.sections')">
        <RouterLink
          v-for="name in NAMES"
          :key="name"
          :to="{ name: 'settings', params: { id: name } }"
          class="chip"
          :aria-current="name === section"
        >
          {{ t(`users.section.${name}`) }}
        </RouterLink>
      </nav>
    </header>
    <section :id="section" class="stack">
      <h2>{{ t(`users.section.${section}`) }}</h2>
      <div v-for="(panel, index) in SECTIONS[section]" :key="index" class="panel">
        <component :is="panel" />
      </div>
    </section>
  </div>
</template>

<style scoped>
.settings {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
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

  nav.row.small {
    display: grid;
    gap: 0.25rem;
  }

  nav .chip {
    min-block-size: 2.75rem;
    border: 0;
    border-radius: var(--radius);
    font-size: var(--step-0);
  }

  nav .chip[aria-current="false"]:not(:hover) {
    background: none;
  }

  /* Use a smaller heading so that a long translation fits the column. */
  header :deep(h1) {
    font-size: var(--step-2);
  }
}
</style>
