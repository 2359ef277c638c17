<script setup lang="ts">
/** Likes or unlikes an event. Visitors are redirected to the sign-in page. */
import { computed } from "vue";
import { useRoute, useRouter } from "vue-router";
import { useLikes, useLikeToggle } from "@/interactions/likes";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const { eventId, title } = defineProps<{ eventId: string; title: string }>();

const route = useRoute();
const router = useRouter();
const { data: likes } = useLikes();
const { mutate } = useLikeToggle();
const liked = computed(() => likes.value?.includes(eventId) ?? false);

function toggle(): void {
  if (userId.value) mutate({ eventId, liked: !liked.value });
  else void router.push({ name: "signIn", query: { next: route.fullPath } });
}
</script>

<template>
  <button
    type="button"
    class="button"
    :aria-pressed="liked"
    :aria-label="t('like', { title })"
    @click="toggle"
  >
    <AppIcon name="heart" :filled="liked" />
  </button>
</template>

<style scoped>
button {
  flex: none;
  inline-size: 2.75rem;
  padding: 0;
}
</style>
