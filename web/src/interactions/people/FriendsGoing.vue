<script setup lang="ts">
/** An event's attendees, with followed users first, and its like count. */
import { computed } from "vue";
import UserListButton from "@/interactions/people/UserListButton.vue";
import { useParticipants, useLikers } from "@/interactions/people/userLists";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import UserAvatar from "@/users/UserAvatar.vue";

const PREVIEW_COUNT = 4;
const { eventId } = defineProps<{ eventId: string }>();

const attendees = useParticipants(() => eventId);
const likers = useLikers(() => eventId);
const preview = computed(() => attendees.users.value.slice(0, PREVIEW_COUNT));
</script>

<template>
  <section class="stack" :aria-label="t('interactions.attendeesTitle')">
    <h2>{{ t("interactions.attendeesTitle") }}</h2>
    <ul v-if="preview.length" class="row">
      <li v-for="user in preview" :key="user.userId">
        <RouterLink
          :id="`guest-${user.userId}`"
          :to="{ name: 'user', params: { id: user.userId } }"
          class="row small"
        >
          <UserAvatar :url="user.avatar" />
          <span>
            <strong>{{ user.name }}</strong>
            <span v-if="user.followed" class="quiet small line">{{
              t("interactions.following")
            }}</span>
          </span>
        </RouterLink>
      </li>
    </ul>
    <div class="row small number">
      <UserListButton
        :title="t('interactions.attendeeCount', { count: attendees.total.value })"
        :source="attendees"
      >
        <AppIcon name="person" />
      </UserListButton>
      <UserListButton
        :title="t('interactions.likeCount', { count: likers.total.value })"
        :source="likers"
      >
        <AppIcon name="heart" />
      </UserListButton>
    </div>
  </section>
</template>

<style scoped>
a {
  min-block-size: 2.75rem;
  color: inherit;
  text-decoration: none;
}

a:hover strong {
  text-decoration: underline;
}

.line {
  display: block;
}
</style>
