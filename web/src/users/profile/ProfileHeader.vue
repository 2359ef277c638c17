<script setup lang="ts">
/** A user's avatar, name and bio, with follow, message and block buttons. */
import { computed, shallowRef } from "vue";
import BlockButton from "@/interactions/people/BlockButton.vue";
import FollowButton from "@/interactions/people/FollowButton.vue";
import FollowCounts from "@/interactions/people/FollowCounts.vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import ColorBackdrop from "@/kit/components/ColorBackdrop.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import ReportButton from "@/moderation/reports/ReportButton.vue";
import VerifiedBadge from "@/moderation/verification/VerifiedBadge.vue";
import type { User } from "@/users/queries";
import { isOrganization, userId } from "@/users/session";
import UserAvatar from "@/users/UserAvatar.vue";

const { user } = defineProps<{ user: User }>();
const isOwn = computed(() => user.id === userId.value);
const avatar = shallowRef<HTMLImageElement>();

/** Shortens a URL for display by removing the scheme, `www.` and a trailing slash. */
function displayUrl(url: string): string {
  return url.replace(/^https?:\/\/(www\.)?|\/$/g, "");
}
</script>

<template>
  <header>
    <ColorBackdrop v-if="avatar" :image="avatar" />
    <UserAvatar
      :url="user.profile.avatar"
      :size="176"
      class="avatar"
      @load="avatar = $event.target"
    />
    <div class="stack">
      <div>
        <PageTitle :title="user.profile.name" />
        <p class="row quiet">
          {{ t(user.role === "organization" ? "organization" : "member") }} ·
          {{ user.handle ? `@${user.handle}` : user.account.username }}
          <VerifiedBadge v-if="user.role === 'organization'" :organization-id="user.id" />
        </p>
      </div>
      <p v-if="user.profile.bio" class="prose">{{ user.profile.bio }}</p>
      <ul v-if="user.profile.contacts?.length" class="row" :aria-label="t('users.contacts')">
        <li v-for="url in user.profile.contacts" :key="url">
          <a :href="url" rel="noopener nofollow ugc">{{ displayUrl(url) }}</a>
        </li>
      </ul>
      <FollowCounts :user-id="user.id" class="counts" />
      <div class="row small">
        <RouterLink v-if="isOwn" :to="{ name: 'settings' }" class="button">
          <AppIcon name="edit" />{{ t("users.editProfile") }}
        </RouterLink>
        <template v-else>
          <FollowButton :user-id="user.id" />
          <RouterLink
            v-if="isOrganization || user.role === 'organization'"
            :to="{ name: 'chat', query: { with: user.id } }"
            class="button"
          >
            <AppIcon name="chat" />{{ t("users.message") }}
          </RouterLink>
          <BlockButton :user-id="user.id" />
          <ReportButton target-type="profile" :target-id="user.id" />
        </template>
      </div>
    </div>
  </header>
</template>

<style scoped>
header {
  display: grid;
  gap: var(--gap);
  padding-block-end: var(--gap-large);
  border-block-end: 1px solid var(--line);
}

h1 {
  font-size: var(--step-4);
}

.avatar {
  inline-size: clamp(6rem, 16vw, 11rem);
  block-size: clamp(6rem, 16vw, 11rem);
  box-shadow: var(--shadow);
}

/* The counts look like text, so that they do not compete with the follow button. */
.counts {
  margin: -0.5rem;
}

.counts > :deep(.button) {
  padding-inline: 0.5rem;
  border-color: transparent;
}

@media (width >= 40rem) {
  header {
    grid-template-columns: auto minmax(0, 1fr);
    gap: var(--gap-large);
  }
}
</style>
