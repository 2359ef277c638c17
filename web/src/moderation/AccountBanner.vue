<script setup lang="ts">
/** Notifies the signed-in user of measures against their account or content. */
import { computed, ref, watch } from "vue";
import { suspendedRequestCount } from "@/api/client";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { getUserItem, setUserItem } from "@/kit/userStorage";
import { bannerKind, useModerationStatus } from "@/moderation/status";

const STORAGE_KEY = "dismissed-decisions";

const { data: status, refetch } = useModerationStatus();
const dismissedIds = ref(getUserItem<string[]>(STORAGE_KEY) ?? []);
const kind = computed(() => status.value && bannerKind(status.value, dismissedIds.value));
const reasonsRoute = computed(() => {
  const ids = status.value?.decisionIds ?? [];
  return ids.length === 1 ? { name: "decision", params: { id: ids[0] } } : { name: "moderation" };
});

watch(suspendedRequestCount, () => kind.value === "suspended" || refetch());

function dismiss(): void {
  dismissedIds.value = status.value?.decisionIds ?? [];
  setUserItem(STORAGE_KEY, dismissedIds.value);
  document.getElementById("content")?.focus({ preventScroll: true });
}
</script>

<template>
  <aside v-if="kind && !$route.meta.full" class="small" :aria-label="t('moderation.banner.label')">
    <AppIcon name="alert" />
    <p>
      {{ t(`moderation.banner.${kind}`) }}
      <RouterLink :to="reasonsRoute" class="strong">{{ t("moderation.viewReasons") }}</RouterLink>
    </p>
    <button
      v-if="kind === 'content'"
      type="button"
      class="button plain"
      :aria-label="t('close')"
      @click="dismiss"
    >
      <AppIcon name="cross" />
    </button>
  </aside>
</template>

<style scoped>
aside {
  display: flex;
  align-items: center;
  gap: 0.75rem;
  padding: 0.5rem clamp(0.75rem, 4vw, 2rem);
  border-block-end: 2px solid var(--bad);
  background: var(--raised);
}

aside > svg {
  color: var(--bad);
}

p {
  flex: 1;
}
</style>
