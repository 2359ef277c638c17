<script setup lang="ts">
/** An event's organizer and co-hosts, each with a follow button. */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import FollowButton from "@/interactions/people/FollowButton.vue";
import { t } from "@/kit/language";
import VerifiedBadge from "@/moderation/verification/VerifiedBadge.vue";
import ContactOrganizer from "@/ticketing/guest-checkout/ContactOrganizer.vue";
import { useUser } from "@/users/queries";
import { userId } from "@/users/session";
import UserName from "@/users/UserName.vue";

const { event } = defineProps<{ event: Event }>();

const { data: creator } = useUser(() => event.creatorId);
const organizerIds = computed(() => [event.creatorId, ...event.collaboratorIds]);
</script>

<template>
  <section v-if="creator" class="stack" :aria-label="t('event.organizedBy')">
    <h2>{{ t("event.organizedBy") }}</h2>
    <div class="panel stack">
      <template v-for="id in organizerIds" :key="id">
        <div class="row apart">
          <UserName :id="id" :size="48" class="name" />
          <FollowButton :user-id="id" />
        </div>
        <VerifiedBadge :organization-id="id" />
        <p v-if="id === creator.id && creator.profile.bio" class="quiet prose">
          {{ creator.profile.bio }}
        </p>
      </template>
      <div v-if="!organizerIds.includes(userId)"><ContactOrganizer :event="event" /></div>
    </div>
  </section>
</template>

<style scoped>
.name {
  font: 700 var(--step-1) / 1.2 var(--display);
}

.name:not(:hover) {
  text-decoration: none;
}
</style>
