<script setup lang="ts">
/** Everything that somebody decides about their account, part by part. */
import CityChoice from "@/events/CityChoice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import AccountDeletion from "@/users/settings/AccountDeletion.vue";
import BlockedPeople from "@/users/settings/BlockedPeople.vue";
import CalendarAddress from "@/users/settings/CalendarAddress.vue";
import DataExport from "@/users/settings/DataExport.vue";
import LookSettings from "@/users/settings/LookSettings.vue";
import MutedSettings from "@/users/settings/MutedSettings.vue";
import PasswordForm from "@/users/settings/PasswordForm.vue";
import PictureSettings from "@/users/profile/PictureSettings.vue";
import PrivacySettings from "@/users/settings/PrivacySettings.vue";
import ProfileForm from "@/users/profile/ProfileForm.vue";
import SecurityLinks from "@/users/settings/SecurityLinks.vue";
import { session } from "@/users/session";

const SECTIONS = {
  profile: [PictureSettings, ProfileForm],
  look: [LookSettings],
  privacy: [PrivacySettings, BlockedPeople],
  feed: [CityChoice, MutedSettings, CalendarAddress],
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
      <section v-for="(parts, name) in SECTIONS" :id="name" :key="name" class="stack">
        <h2>{{ t(`users.section.${name}`) }}</h2>
        <component :is="part" v-for="(part, index) in parts" :key="index" class="panel" />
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

  /* One long word has to fit into the column. */
  header :deep(h1) {
    font-size: var(--step-2);
  }
}
</style>
