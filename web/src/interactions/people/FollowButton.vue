<script setup lang="ts">
/** Follows or unfollows another user. Visitors are redirected to the sign-in page. */
import { computed } from "vue";
import { useRoute, useRouter } from "vue-router";
import { useRelationship, useRelationshipChange } from "@/interactions/people/relationships";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { userId as ownId } from "@/users/session";

const { userId } = defineProps<{ userId: string }>();

const route = useRoute();
const router = useRouter();
const { data: isFollowing, isPending } = useRelationship("follows", () => userId);
const { data: isBlocking } = useRelationship("blocks", () => userId);
const { mutate } = useRelationshipChange("follows");
const isUnknown = computed(() => ownId.value !== "" && isPending.value);

function toggle(): void {
  if (!ownId.value) return void router.push({ name: "signIn", query: { next: route.fullPath } });
  const isActive = !isFollowing.value;
  mutate({ otherId: userId, isActive });
  announce(t(isActive ? "interactions.following" : "interactions.unfollowed"));
}
</script>

<template>
  <button
    v-if="userId !== ownId && !isBlocking"
    type="button"
    :class="['button', { main: !isFollowing, unknown: isUnknown }]"
    @click="toggle"
  >
    <AppIcon :name="isFollowing ? 'check' : 'plus'" />{{
      t(isFollowing ? "interactions.following" : "interactions.follow")
    }}
  </button>
</template>

<style scoped>
button {
  min-inline-size: 8.5rem;
}

.unknown {
  visibility: hidden;
}
</style>
