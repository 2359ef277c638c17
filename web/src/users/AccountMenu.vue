<script setup lang="ts">
/** The account menu of the signed-in user, or a sign-in link for visitors. */
import { computed, ref, useTemplateRef } from "vue";
import { useRoute, useRouter } from "vue-router";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { canForAllEvents } from "@/teams/acting";
import { selectedTeam } from "@/teams/memberships";
import UserAvatar from "@/users/UserAvatar.vue";
import {
  isStaff,
  isOrganization,
  isPlatformAdmin,
  onSignOut,
  session,
  signOut,
} from "@/users/session";

const AUTH_ROUTES = new Set(["signIn", "signUp", "forgotten"]);
const route = useRoute();
const router = useRouter();
const menu = useTemplateRef("menu");
// Safari has popovers since version 17. In older versions, the button shows and hides the menu.
const hasPopover = "popover" in HTMLElement.prototype;
const isOpen = ref(false);
const isSuspended = useIsOrganizerSuspended();

function close(): void {
  isOpen.value = false;
  if (hasPopover) menu.value?.hidePopover();
}

// After signing in, the user returns to the current page.
const signInQuery = computed(() =>
  AUTH_ROUTES.has(String(route.name)) ? route.query : { next: route.fullPath },
);

const mayPublish = computed(() =>
  selectedTeam.value ? canForAllEvents("edit-events", selectedTeam.value) : isOrganization.value,
);

async function signOutAndGoHome(): Promise<void> {
  await signOut();
  await router.push({ name: "home" });
}

// Leave protected pages on sign-out, including a sign-out in another tab.
onSignOut(() => {
  if (route.meta.for) void router.replace({ name: "signIn", query: { next: route.fullPath } });
});
</script>

<template>
  <RouterLink v-if="!session" :to="{ name: 'signIn', query: signInQuery }" class="button main">
    {{ t("signIn") }}
  </RouterLink>
  <div v-else>
    <button
      type="button"
      class="opener"
      popovertarget="account"
      :aria-label="t('nav.account')"
      @click="isOpen = !isOpen"
    >
      <UserAvatar :url="session.profile.avatar" :size="36" />
    </button>
    <nav
      v-show="hasPopover || isOpen"
      id="account"
      ref="menu"
      popover
      :aria-label="t('nav.account')"
      @click="close"
    >
      <p class="strong">{{ session.profile.name }}</p>
      <RouterLink :to="{ name: 'user', params: { id: session.id } }">{{
        t("nav.profile")
      }}</RouterLink>
      <RouterLink :to="{ name: 'tickets' }">{{ t("nav.tickets") }}</RouterLink>
      <RouterLink :to="{ name: 'followedArtists' }">{{ t("artists.followed") }}</RouterLink>
      <RouterLink v-if="isOrganization || selectedTeam" :to="{ name: 'dashboard' }">{{
        t("workspace.title")
      }}</RouterLink>
      <RouterLink v-if="mayPublish && !isSuspended" :to="{ name: 'newEvent' }">{{
        t("nav.publish")
      }}</RouterLink>
      <RouterLink :to="{ name: 'teams' }">{{ t("teams.title") }}</RouterLink>
      <RouterLink v-if="isStaff" :to="{ name: 'adminCases' }">{{ t("admin.title") }}</RouterLink>
      <RouterLink v-if="isPlatformAdmin" :to="{ name: 'tonight' }">{{
        t("tonight.title")
      }}</RouterLink>
      <RouterLink :to="{ name: 'moderation' }">{{ t("moderation.title") }}</RouterLink>
      <RouterLink :to="{ name: 'settings' }">{{ t("nav.settings") }}</RouterLink>
      <button type="button" class="button" @click="signOutAndGoHome">{{ t("signOut") }}</button>
    </nav>
  </div>
</template>

<style scoped>
.opener {
  display: grid;
  place-items: center;
  inline-size: 2.75rem;
  block-size: 2.75rem;
  padding: 0;
  border: 0;
  border-radius: 50%;
  background: none;
  cursor: pointer;
}

nav {
  position: fixed;
  inset-block: calc(var(--header) + 0.25rem) auto;
  inset-inline: auto 1rem;
  min-inline-size: 14rem;
  margin: 0;
  padding: 1rem;
  border: 1px solid var(--line);
  border-radius: var(--radius-large);
  background: var(--raised);
  color: var(--ink);
  box-shadow: var(--shadow);
}

nav > * {
  display: block;
  inline-size: 100%;
}

a {
  padding-block: 0.6rem;
  color: inherit;
  text-decoration: none;
}

a:hover {
  text-decoration: underline;
}
</style>
