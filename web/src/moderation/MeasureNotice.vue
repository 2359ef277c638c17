<script setup lang="ts">
/** Explains a measure to an organizer. Only the affected account can read the reasons. */
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const { kind, ownerId } = defineProps<{
  kind: "hidden" | "salesStopped" | "payoutsHeld" | "payoutHeld";
  ownerId: string;
}>();
</script>

<template>
  <p class="notice bad">
    {{ t(`moderation.notice.${kind}`) }}
    <RouterLink v-if="ownerId === userId" :to="{ name: 'moderation' }">{{
      t("moderation.title")
    }}</RouterLink>
  </p>
</template>
