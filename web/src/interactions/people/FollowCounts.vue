<script setup lang="ts">
/** A user's follower and following counts, each of which opens the full list. */
import UserListButton from "@/interactions/people/UserListButton.vue";
import { useFollowers, useFollowing } from "@/interactions/people/userLists";
import { t } from "@/kit/language";

const { userId } = defineProps<{ userId: string }>();

const followers = useFollowers(() => userId);
const following = useFollowing(() => userId);
</script>

<template>
  <div class="row small number">
    <UserListButton
      :title="t('interactions.peopleFollowers', { count: followers.total.value })"
      :source="followers"
    />
    <UserListButton
      :title="t('interactions.peopleFollowing', { count: following.total.value })"
      :source="following"
    />
  </div>
</template>
