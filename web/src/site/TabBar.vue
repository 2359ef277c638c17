<script setup lang="ts">
/** The bottom navigation bar on phones. */
import { computed } from "vue";
import { exploreRoute } from "@/events/city";
import AppIcon, { type Icon } from "@/kit/components/AppIcon.vue";
import { t, type Key } from "@/kit/language";
import UnreadBadge from "@/notifications/UnreadBadge.vue";
import { isOrganization } from "@/users/session";

const tabs = computed<{ name: string; icon: Icon; label: Key }[]>(() => [
  { name: "home", icon: "home", label: "nav.home" },
  { name: "explore", icon: "search", label: "nav.explore" },
  isOrganization.value
    ? { name: "dashboard", icon: "chart", label: "nav.workspace" }
    : { name: "tickets", icon: "ticket", label: "nav.tickets" },
  { name: "chat", icon: "chat", label: "nav.chat" },
]);
</script>

<template>
  <nav :aria-label="t('nav.main')">
    <RouterLink
      v-for="tab in tabs"
      :key="tab.name"
      :class="{ current: tab.name === 'dashboard' && $route.meta.for === 'organization' }"
      :to="tab.name === 'explore' ? exploreRoute() : { name: tab.name }"
    >
      <AppIcon :name="tab.icon" />
      <span>{{ t(tab.label) }}</span>
      <UnreadBadge v-if="tab.name === 'chat'" of="chat" />
    </RouterLink>
  </nav>
</template>

<style scoped>
nav {
  position: sticky;
  inset-block-end: 0;
  z-index: 5;
  display: grid;
  grid-auto-flow: column;
  grid-auto-columns: 1fr;
  block-size: var(--bar);
  background: var(--ground);
  border-block-start: 1px solid var(--line);
}

a {
  position: relative;
  display: grid;
  place-content: center;
  justify-items: center;
  gap: 0.15rem;
  color: var(--quiet);
  font-size: 0.75rem;
  text-decoration: none;
}

.number {
  position: absolute;
  inset-block-start: 0.35rem;
  inset-inline-start: calc(50% + 0.35rem);
}

.router-link-exact-active,
.current {
  color: var(--accent);
}

@media (width >= 48rem) {
  nav {
    display: none;
  }
}
</style>
