<script setup lang="ts">
/** The header, with the logo, main navigation and account menu. */
import { exploreRoute } from "@/events/city";
import { branding } from "@/kit/branding";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import UnreadBadge from "@/notifications/UnreadBadge.vue";
import { selectedTeam } from "@/teams/memberships";
import AccountMenu from "@/users/AccountMenu.vue";
import { isOrganization, userId } from "@/users/session";
import SellLink from "@/users/sign-in/SellLink.vue";
</script>

<template>
  <header>
    <RouterLink
      :to="{ name: 'home' }"
      class="name"
      :aria-label="`${branding.name} – ${t('nav.home')}`"
    >
      <img v-if="branding.logo" :src="branding.logo" alt="" width="32" height="32" />
      <svg v-else viewBox="0 0 24 24" width="26" height="26" aria-hidden="true">
        <path d="M20 14.5A8.5 8.5 0 1 1 10.5 4a7 7 0 0 0 9.5 10.5z" />
      </svg>
      <span dir="auto">{{ branding.name }}</span>
    </RouterLink>
    <nav :aria-label="t('nav.main')">
      <RouterLink :to="exploreRoute()" class="button plain">
        <AppIcon name="search" />{{ t("nav.explore") }}
      </RouterLink>
      <template v-if="userId">
        <RouterLink
          v-if="isOrganization || selectedTeam"
          :to="{ name: 'dashboard' }"
          class="button plain"
          :class="{ current: $route.meta.for === 'organization' }"
        >
          <AppIcon name="chart" />{{ t("nav.workspace") }}
        </RouterLink>
        <RouterLink v-if="!isOrganization" :to="{ name: 'tickets' }" class="button plain">
          <AppIcon name="ticket" />{{ t("nav.tickets") }}
        </RouterLink>
        <RouterLink :to="{ name: 'chat' }" class="button plain">
          <AppIcon name="chat" />{{ t("nav.chat") }}<UnreadBadge of="chat" />
        </RouterLink>
      </template>
      <SellLink class="button plain sell" />
    </nav>
    <div class="row small menus">
      <RouterLink v-if="userId" :to="{ name: 'notifications' }" class="button plain">
        <AppIcon name="bell" /><span class="unseen">{{ t("nav.notifications") }}</span>
        <UnreadBadge of="notifications" />
      </RouterLink>
      <AccountMenu />
    </div>
  </header>
</template>

<style scoped>
header {
  position: sticky;
  inset-block-start: 0;
  z-index: 5;
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: var(--gap);
  block-size: var(--header);
  padding-inline: clamp(0.75rem, 4vw, 2rem);
  background: var(--ground);
  border-block-end: 1px solid var(--line);
}

.name {
  display: flex;
  align-items: center;
  gap: 0.5rem;
  min-inline-size: 0;
  min-block-size: 2.75rem;
  color: var(--ink);
  font: 700 var(--step-1) / 1 var(--display);
  letter-spacing: -0.03em;
  text-decoration: none;
}

/* A long name is cut off, so that it cannot push the menus off the screen. */
.name span {
  overflow: hidden;
  max-inline-size: 28vw;
  padding: 0.25rem;
  margin: -0.25rem;
  text-overflow: ellipsis;
  white-space: nowrap;
}

.name :is(img, svg),
.menus {
  flex: none;
}

.name path {
  fill: var(--lamp);
  stroke: var(--accent);
}

nav {
  display: flex;
  flex: 1;
  gap: 0.25rem;
}

.sell {
  margin-inline-start: auto;
}

nav :is(.router-link-active, .current) {
  color: var(--accent);
}

/* In short or zoomed viewports, the header scrolls with the page to save space. */
@media (height < 32rem) {
  header {
    position: relative;
  }
}

@media (width < 48rem) {
  .name span {
    max-inline-size: max(8rem, 100vw - 13.5rem);
  }

  nav {
    display: none;
  }
}
</style>
