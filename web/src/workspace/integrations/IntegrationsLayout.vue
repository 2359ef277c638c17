<script setup lang="ts">
/** The frame of a page in the integrations section, with a tab for each page. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { mayOpen } from "@/teams/access";
import { INTEGRATION_TABS } from "@/workspace/sections";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const tabs = computed(() => INTEGRATION_TABS.filter(({ route }) => mayOpen(route)));
</script>

<template>
  <WorkspaceLayout :title="t('integrations.title')">
    <template v-if="$slots.actions" #actions><slot name="actions" /></template>
    <p class="row small">
      <RouterLink
        v-for="{ route, label } in tabs"
        :key="route"
        :to="{ name: route }"
        class="chip"
        :aria-current="$route.name === route"
        >{{ t(label) }}</RouterLink
      >
    </p>
    <slot />
  </WorkspaceLayout>
</template>
