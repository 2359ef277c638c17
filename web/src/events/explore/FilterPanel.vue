<script lang="ts">
import { ref } from "vue";

// On a phone they would hide what was found. They are as they were left when the page comes again.
const isOpen = ref(matchMedia("(width >= 60rem)").matches);
</script>

<script setup lang="ts">
/** What a search can be narrowed down by, each with how many events it would leave. */
import type { LocationQuery } from "vue-router";
import { filterName, priceName } from "@/events/explore/filterNames";
import type { Facets } from "@/events/queries";
import { t } from "@/kit/language";

const { facets, query, toggled } = defineProps<{
  facets: Facets;
  query: LocationQuery;
  toggled: (name: "tags" | "cities", value: string) => LocationQuery;
}>();

const WHENS = ["now", "tonight", "weekend"] as const;
const MAX_SHOWN = 12;

function isChosen(name: string, value: string): boolean {
  return String(query[name] ?? "")
    .split(";")
    .includes(value);
}

/** Returns the address with another value, or without it if it was that one. */
function set(name: string, value: string) {
  return { query: { ...query, [name]: query[name] === value ? undefined : value } };
}
</script>

<template>
  <details class="stack" :open="isOpen" @toggle="isOpen = $event.newState === 'open'">
    <summary class="strong">{{ t("filters") }}</summary>
    <template v-if="isOpen">
      <section class="stack small">
        <h2>{{ t("filter.when") }}</h2>
        <p class="row small">
          <RouterLink
            v-for="when in WHENS"
            :key="when"
            :to="set('when', when)"
            class="chip"
            :aria-current="query.when === when"
          >
            {{ t(`when.${when}`) }}
          </RouterLink>
        </p>
      </section>
      <section v-for="name in ['cities', 'tags'] as const" :key="name" class="stack small">
        <h2>{{ t(`filter.${name}`) }}</h2>
        <p class="row small">
          <RouterLink
            v-for="one in (facets[name] ?? []).slice(0, MAX_SHOWN)"
            :key="one.value"
            :to="{ query: toggled(name, one.value) }"
            class="chip"
            :aria-current="isChosen(name, one.value)"
          >
            {{ filterName(name, one.value) }} <span class="number">{{ one.count }}</span>
          </RouterLink>
        </p>
      </section>
      <section v-if="facets.price" class="stack small">
        <h2>{{ t("filter.price") }}</h2>
        <p class="row small">
          <RouterLink
            v-for="one in facets.price.filter((band) => band.count)"
            :key="one.value"
            :to="set('price', one.value)"
            class="chip"
            :aria-current="query.price === one.value"
          >
            {{ priceName(one.value) }} <span class="number">{{ one.count }}</span>
          </RouterLink>
        </p>
      </section>
    </template>
  </details>
</template>

<style scoped>
summary {
  padding-block: 0.5rem;
  cursor: pointer;
}

section {
  margin-block-end: var(--gap);
}

h2 {
  font-size: var(--step-0);
}

.number {
  opacity: 0.75;
}
</style>
