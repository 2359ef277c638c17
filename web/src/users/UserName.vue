<script setup lang="ts">
/** Loads a user by ID and shows the avatar and name as a link to the profile. */
import UserAvatar from "@/users/UserAvatar.vue";
import { useUser } from "@/users/queries";
import { userRoute } from "@/users/routes";

const { id, size = 36 } = defineProps<{ id: string; size?: number }>();
const { data: user, isPending } = useUser(() => id);
</script>

<template>
  <RouterLink v-if="user" :to="userRoute(user)" class="row small">
    <UserAvatar :url="user.profile.avatar" :size="size" />
    <span>{{ user.profile.name }}</span>
  </RouterLink>
  <span v-else-if="isPending" class="waiting" />
</template>

<style scoped>
a {
  display: inline-flex;
  flex-wrap: nowrap;
  min-block-size: 2.25rem;
  color: inherit;
  font-weight: 650;
}

/* Reserve the height to avoid a layout shift when the name loads. */
.waiting {
  display: inline-flex;
  min-block-size: 2.25rem;
}
</style>
