<script setup lang="ts">
/** The badge of a verified organization. A compact badge shows only the icon. */
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { useVerification } from "@/moderation/verification/queries";

const { organizationId, compact = false } = defineProps<{
  organizationId: string;
  compact?: boolean;
}>();
const { data } = useVerification(() => organizationId);
</script>

<template>
  <span
    v-if="data?.isVerified"
    class="verified small strong"
    :title="compact ? t('verification.badge') : undefined"
  >
    <AppIcon name="check" /><span :class="{ unseen: compact }">{{ t("verification.badge") }}</span>
  </span>
</template>

<style scoped>
.verified {
  display: inline-flex;
  align-items: center;
  gap: 0.35rem;
  color: var(--good);
}

.verified svg {
  inline-size: 1.1rem;
  block-size: 1.1rem;
  padding: 0.15rem;
  border-radius: 50%;
  background: var(--good);
  color: var(--ground);
  stroke-width: 3.5;
}
</style>
