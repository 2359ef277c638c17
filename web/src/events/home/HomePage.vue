<script setup lang="ts">
/** The home page, with search and rows of upcoming, nearby, recommended and popular events. */
import { ref } from "vue";
import { useRouter } from "vue-router";
import { city } from "@/events/city";
import DraftShelf from "@/events/home/DraftShelf.vue";
import EventShelf from "@/events/home/EventShelf.vue";
import FeedShelf from "@/events/home/FeedShelf.vue";
import { currentPosition } from "@/events/home/geolocation";
import { quoteListValue } from "@/events/search";
import AppIcon from "@/kit/components/AppIcon.vue";
import DeferredContent from "@/kit/components/DeferredContent.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import CheckInLinks from "@/ticketing/check-in/CheckInLinks.vue";
import { isOrganization, userId } from "@/users/session";

const router = useRouter();
const searchText = ref("");
const near = ref("");

async function locate(): Promise<void> {
  near.value = near.value ? "" : await currentPosition();
}
</script>

<template>
  <div class="page stack large">
    <header class="stack">
      <PageTitle :title="t('home.title')" />
      <form
        role="search"
        @submit.prevent="router.push({ name: 'explore', query: { query: searchText } })"
      >
        <input
          v-model="searchText"
          type="search"
          :aria-label="t('search')"
          :placeholder="t('home.placeholder')"
        />
        <button type="submit" class="button main" :aria-label="t('search')">
          <AppIcon name="search" /><span class="word">{{ t("search") }}</span>
        </button>
      </form>
      <p class="row small">
        <RouterLink
          v-for="when in ['now', 'tonight', 'weekend'] as const"
          :key="when"
          :to="{ name: 'explore', query: { when } }"
          class="chip"
        >
          {{ t(`when.${when}`) }}
        </RouterLink>
        <button type="button" class="chip" :aria-pressed="near !== ''" @click="locate">
          <AppIcon name="pin" />{{ t("near") }}
        </button>
      </p>
    </header>
    <template v-if="isOrganization">
      <CheckInLinks />
      <DraftShelf />
    </template>
    <EventShelf v-if="near" :title="t('near')" :filters="{ near }" :all="{ near }" />
    <EventShelf
      v-if="city"
      :title="t('home.city', { city })"
      :filters="{ cities: [quoteListValue(city)], other: 'upcoming' }"
      :all="{ cities: city, other: 'upcoming' }"
    />
    <EventShelf
      :title="t('when.tonight')"
      :filters="{ when: 'tonight' }"
      :all="{ when: 'tonight' }"
      first
    />
    <EventShelf
      :title="t('home.upcoming')"
      :filters="{ other: 'upcoming' }"
      :all="{ other: 'upcoming' }"
    />
    <DeferredContent>
      <FeedShelf v-if="userId" />
      <EventShelf
        :title="t('home.popular')"
        :filters="{ other: 'popular' }"
        :all="{ other: 'popular' }"
      />
      <EventShelf
        :title="t('home.newest')"
        :filters="{ other: 'recently_added' }"
        :all="{ other: 'recently_added' }"
      />
    </DeferredContent>
  </div>
</template>

<style scoped>
header :deep(h1) {
  font-size: var(--step-4);
  max-inline-size: 16ch;
}

form {
  display: flex;
  gap: var(--gap-small);
  max-inline-size: 38rem;
}

/* Show only the button's icon on phones, to leave space for the search field. */
@media (width < 26rem) {
  .word {
    display: none;
  }
}
</style>
