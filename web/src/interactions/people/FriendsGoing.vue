<script setup lang="ts">
/** Who goes to an event, those whom the reader follows first, and how many like it. */
import { computed } from "vue";
import PeopleButton from "@/interactions/people/PeopleButton.vue";
import { useGuests, useLikers } from "@/interactions/people/people";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import UserAvatar from "@/users/UserAvatar.vue";

const SHOWN = 4;
const { eventId } = defineProps<{ eventId: string }>();

const guests = useGuests(() => eventId);
const likers = useLikers(() => eventId);
const first = computed(() => guests.people.value.slice(0, SHOWN));
</script>

<template>
  <section class="stack" :aria-label="t('interactions.guestsTitle')">
    <h2>{{ t("interactions.guestsTitle") }}</h2>
    <ul v-if="first.length" class="row">
      <li v-for="one in first" :key="one.userId">
        <RouterLink
          :id="`guest-${one.userId}`"
          :to="{ name: 'user', params: { id: one.userId } }"
          class="row small"
        >
          <UserAvatar :url="one.avatar" />
          <span>
            <strong>{{ one.name }}</strong>
            <span v-if="one.followed" class="quiet small line">{{
              t("interactions.followOn")
            }}</span>
          </span>
        </RouterLink>
      </li>
    </ul>
    <div class="row small number">
      <PeopleButton
        :title="t('interactions.guestsCount', { count: guests.total.value })"
        :found="guests"
      >
        <AppIcon name="person" />
      </PeopleButton>
      <PeopleButton
        :title="t('interactions.guestsLikes', { count: likers.total.value })"
        :found="likers"
      >
        <AppIcon name="heart" />
      </PeopleButton>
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
