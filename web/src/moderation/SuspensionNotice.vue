<script setup lang="ts">
/** Explains what a suspended organization can and cannot do. */
import { t } from "@/kit/language";
</script>

<template>
  <p class="notice bad">
    {{ t("moderation.notice.organizerSuspended") }} {{ t("moderation.notice.suspendedActions") }}
  </p>
</template>
