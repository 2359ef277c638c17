<script setup lang="ts">
/** Links to the terms that a new user accepts. They open in a new tab to preserve the form. */
import { t } from "@/kit/language";

const { text = "" } = defineProps<{ text?: string }>();

const TOPICS = ["terms", "privacy"] as const;
</script>

<template>
  <p class="row small quiet">
    {{ text || t("users.termsNotice") }}
    <RouterLink
      v-for="topic in TOPICS"
      :key="topic"
      :to="{ name: 'text', params: { topic } }"
      target="_blank"
    >
      {{ t(`${topic}.title`) }}
    </RouterLink>
  </p>
</template>
