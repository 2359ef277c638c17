<script setup lang="ts">
/** Who somebody is, by id alone: picture, name, and the way to their page. */
import UserAvatar from "@/users/UserAvatar.vue";
import { useUser } from "@/users/queries";

const { id, size = 36 } = defineProps<{ id: string; size?: number }>();
const { data: user, isPending } = useUser(() => id);
</script>

<template>
  <RouterLink v-if="user" :to="{ name: 'user', params: { id } }" class="row small">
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

/* What follows stays where it is when the name comes. */
.waiting {
  display: inline-flex;
  min-block-size: 2.25rem;
}
</style>
