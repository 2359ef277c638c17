<script setup lang="ts">
/** The home page, with the city selector, search, and rows of events in the selected city. */
import { computed, ref } from "vue";
import { useRouter } from "vue-router";
import { city, exploreRoute } from "@/events/city";
import CitySelect from "@/events/CitySelect.vue";
import EventShelf from "@/events/home/EventShelf.vue";
import { currentPosition } from "@/events/home/geolocation";
import { useShelves } from "@/events/home/shelves";
import PeopleToFollow from "@/interactions/people/PeopleToFollow.vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import SellLink from "@/users/sign-in/SellLink.vue";

const router = useRouter();
const searchText = ref("");
const { shelves, failedSearch } = useShelves();
const isEmpty = computed(() =>
  Object.values(shelves.value).every((events) => events?.length === 0),
);

async function exploreNearby(): Promise<void> {
  const near = await currentPosition();
  if (near) await router.push({ name: "explore", query: { near } });
}
</script>

<template>
  <div class="page stack large">
    <header class="stack">
      <PageTitle :title="t('home.title')" />
      <form role="search" @submit.prevent="router.push(exploreRoute({ query: searchText }))">
        <div class="city">
          <AppIcon name="pin" />
          <CitySelect :aria-label="t('city.title')" />
        </div>
        <input
          v-model="searchText"
          type="search"
          :aria-label="t('search')"
          :placeholder="t('home.placeholder')"
        />
        <button type="submit" class="button main" :aria-label="t('search')">
          <AppIcon name="search" />
        </button>
      </form>
      <p class="row small">
        <RouterLink
          v-for="when in ['now', 'tonight', 'weekend'] as const"
          :key="when"
          :to="exploreRoute({ when })"
          class="chip"
        >
          {{ t(`when.${when}`) }}
        </RouterLink>
        <button type="button" class="chip" @click="exploreNearby">{{ t("near") }}</button>
        <SellLink class="sell strong" />
      </p>
    </header>
    <QueryResult v-if="failedSearch" :query="failedSearch" />
    <EmptyNotice v-else-if="isEmpty" :text="city ? t('home.emptyCity', { city }) : t('home.empty')">
      <button v-if="city" type="button" class="button" @click="city = ''">
        {{ t("city.none") }}
      </button>
    </EmptyNotice>
    <EventShelf :title="t('feed.title')" :events="shelves.forYou" first />
    <EventShelf
      :title="city ? t('home.tonightIn', { city }) : t('when.tonight')"
      :events="shelves.tonight"
      :all="{ when: 'tonight' }"
      first
    />
    <EventShelf :title="t('home.popular')" :events="shelves.popular" :all="{ other: 'popular' }" />
    <EventShelf
      :title="t('home.upcoming')"
      :events="shelves.upcoming"
      :all="{ other: 'upcoming' }"
    />
    <PeopleToFollow />
    <EventShelf
      :title="t('home.newest')"
      :events="shelves.newest"
      :all="{ other: 'recently_added' }"
    />
  </div>
</template>

<style scoped>
header :deep(h1) {
  font-size: var(--step-4);
}

form {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  gap: var(--gap-small);
  max-inline-size: 48rem;
}

/* Keep the four shortcuts on one line on most phones. */
.chip {
  padding-inline: 0.6rem;
}

.city {
  position: relative;
  grid-column: 1 / -1;
}

.city svg {
  position: absolute;
  inset-block: 0;
  inset-inline-start: 0.6rem;
  margin-block: auto;
  color: var(--accent);
  pointer-events: none;
}

.city select {
  padding-inline-start: 2.25rem;
  font-weight: 650;
}

@media (width >= 40rem) {
  form {
    grid-template-columns: 13rem minmax(0, 1fr) auto;
  }

  .city {
    grid-column: auto;
  }
}

.sell {
  padding-block: 0.35rem;
}

/* On wider screens, the header has this link. */
@media (width >= 48rem) {
  .sell {
    display: none;
  }
}
</style>
