<script setup lang="ts">
/** Explains a measure to an organizer. Only the affected account can read the reasons. */
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const { kind, ownerId } = defineProps<{
  kind: "hidden" | "salesStopped" | "paidSalesStopped" | "payoutsHeld" | "payoutHeld";
  ownerId: string;
}>();
</script>

<template>
  <p class="notice bad">
    {{ t(`moderation.notice.${kind}`) }}
    <template v-if="ownerId === userId">
      <RouterLink
        v-if="kind === 'paidSalesStopped'"
        :to="{ name: 'organizerPayouts', hash: '#verification' }"
        >{{ t("verification.title") }}</RouterLink
      >
      <RouterLink v-else :to="{ name: 'moderation' }">{{ t("moderation.title") }}</RouterLink>
    </template>
  </p>
</template>
