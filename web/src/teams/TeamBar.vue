<script setup lang="ts">
/** Names the organization that the current page acts for. */
import { t } from "@/kit/language";
import type { Membership } from "@/teams/acting";
import { describeAccess } from "@/teams/roles";

const { membership } = defineProps<{ membership: Membership }>();
</script>

<template>
  <aside class="row apart small" :aria-label="t('teams.team')">
    <p>
      <span class="strong">{{ t("teams.workingFor", { name: membership.name }) }}</span>
      · {{ describeAccess(membership) }}
    </p>
    <RouterLink :to="{ name: 'teams' }">{{ t("teams.switch") }}</RouterLink>
  </aside>
</template>

<style scoped>
aside {
  padding: 0.5rem clamp(0.75rem, 4vw, 2rem);
  border-block-end: 1px solid var(--line);
  background: var(--raised);
  overflow-wrap: anywhere;
}
</style>
