<script setup lang="ts">
/** Leads a user whose session has no second factor to the settings, or to a new sign-in. */
import { t } from "@/kit/language";

defineProps<{ afterSignIn: () => unknown }>();
defineEmits<{ leave: [] }>();
</script>

<template>
  <div class="stack">
    <p>{{ t("security.requiredHint") }}</p>
    <p>
      <RouterLink
        :to="{ name: 'settings', params: { id: 'security' } }"
        class="button main"
        @click="$emit('leave')"
      >
        {{ t("security.setUp") }}
      </RouterLink>
    </p>
  </div>
</template>
