<script setup lang="ts">
/**
 * A page with section navigation, which is a sidebar, or a row of tabs on small screens.
 *
 * On small screens, each group of sections is one tab, and a second row lists the current group.
 */
import { computed, onMounted, useTemplateRef } from "vue";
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
const current = computed(() => sections.find(({ routes }) => routes.includes(String(route.name))));
const siblings = computed(() =>
  sections.filter(({ group }) => group && group === current.value?.group),
);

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
      <template v-for="(section, index) in sections" :key="section.label">
        <template v-if="section.group && section.group !== sections[index - 1]?.group">
          <p class="caption group quiet small">{{ t(`workspace.stage.${section.group}`) }}</p>
          <RouterLink
            :to="{ name: section.routes[0] }"
            class="group"
            :aria-current="section.group === current?.group || undefined"
          >
            {{ t(`workspace.stageTab.${section.group}`) }}
          </RouterLink>
        </template>
        <RouterLink
          :to="{ name: section.routes[0] }"
          :class="{ grouped: section.group }"
          :aria-current="section === current ? 'page' : undefined"
        >
          <AppIcon :name="section.icon" />{{ t(section.label) }}
        </RouterLink>
      </template>
    </nav>
    <div class="page stack large">
      <div
        v-if="current?.group && siblings.length > 1"
        class="siblings row small"
        role="navigation"
        :aria-label="t(`workspace.stage.${current.group}`)"
      >
        <RouterLink
          v-for="section in siblings"
          :key="section.label"
          :to="{ name: section.routes[0] }"
          class="chip"
          :aria-current="section === current"
        >
          {{ t(section.label) }}
        </RouterLink>
      </div>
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

  nav a {
    padding-inline: 0.55rem;
  }

  nav svg,
  nav .grouped,
  .caption {
    display: none;
  }

  .siblings {
    margin-block: -0.75rem -0.5rem;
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
    block-size: calc(100dvh - var(--header));
    overflow-y: auto;
    padding: 1.5rem 1.25rem;
    border-inline-end: 1px solid var(--line);
  }

  .caption {
    flex: none;
    padding: 0.5rem 0.75rem;
  }

  .caption.group {
    padding-block: 1rem 0.15rem;
  }

  nav a {
    min-block-size: 2.5rem;
  }

  nav a.group,
  .siblings {
    display: none;
  }

  nav a[aria-current] {
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow: inset 0 0 0 1px var(--line);
  }
}
</style>
