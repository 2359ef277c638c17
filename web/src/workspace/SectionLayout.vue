<script setup lang="ts">
/** A page with section navigation, which is a sidebar, or a row of tabs on small screens. */
import { onMounted, useTemplateRef } from "vue";
import { useRoute } from "vue-router";
import AppIcon from "@/kit/components/AppIcon.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import type { Section } from "@/workspace/sections";

const { title, label, caption, sections } = defineProps<{
  title: string;
  /** The accessible name of the navigation. */
  label: string;
  /** The text above the sidebar's links. */
  caption: string;
  sections: Section[];
}>();

const route = useRoute();
const navigation = useTemplateRef("navigation");

// Centre the current tab. `scrollIntoView` would also scroll the page.
onMounted(() => {
  const tab = navigation.value?.querySelector("[aria-current]")?.getBoundingClientRect();
  if (tab) navigation.value?.scrollBy({ left: tab.left + (tab.width - innerWidth) / 2 });
});
</script>

<template>
  <div class="layout">
    <nav ref="navigation" :aria-label="label">
      <p class="caption quiet small strong excerpt">
        {{ caption }}
      </p>
      <RouterLink
        v-for="section in sections"
        :key="section.label"
        :to="{ name: section.routes[0] }"
        :aria-current="section.routes.includes(String(route.name)) ? 'page' : undefined"
      >
        <AppIcon :name="section.icon" />{{ t(section.label) }}
      </RouterLink>
    </nav>
    <div class="page stack large">
      <header class="row apart">
        <PageTitle :title="title" />
        <div v-if="$slots.actions" class="row small"><slot name="actions" /></div>
      </header>
      <slot />
    </div>
  </div>
</template>

<style scoped>
.page {
  --gap-large: 1.75rem;
}

nav {
  display: flex;
}

nav a {
  display: flex;
  flex: none;
  align-items: center;
  gap: 0.75rem;
  min-block-size: 2.75rem;
  padding: 0.5rem 0.75rem;
  color: var(--quiet);
  font-weight: 650;
  text-decoration: none;
  outline-offset: -3px;
}

nav a:hover {
  color: var(--ink);
}

nav a[aria-current] {
  color: var(--accent);
}

@media (width < 60rem) {
  /* A shadow shows that the tabs can scroll. The background covers it after the last tab. */
  nav {
    overflow-x: auto;
    padding-inline: 0.25rem;
    border-block-end: 1px solid var(--line);
    background:
      linear-gradient(var(--ground), var(--ground)) right / 2rem 100% no-repeat local,
      linear-gradient(to right, transparent, var(--line)) right / 2rem 100% no-repeat;
    font-size: var(--step--1);
    scrollbar-width: thin;
  }

  nav a[aria-current] {
    box-shadow: inset 0 -3px var(--accent);
  }

  nav svg,
  .caption {
    display: none;
  }
}

@media (width >= 60rem) {
  .layout {
    display: grid;
    grid-template-columns: 15rem minmax(0, 1fr);
  }

  nav {
    position: sticky;
    inset-block-start: var(--header);
    flex-direction: column;
    gap: 0.25rem;
    block-size: calc(100dvh - var(--header));
    overflow-y: auto;
    padding: 1.5rem 1.25rem;
    border-inline-end: 1px solid var(--line);
  }

  .caption {
    flex: none;
    padding: 0.5rem 0.75rem;
  }

  nav a[aria-current] {
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow: inset 0 0 0 1px var(--line);
  }
}
</style>
