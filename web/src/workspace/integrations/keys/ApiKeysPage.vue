<script setup lang="ts">
/** The API keys of the organization. */
import IntegrationsLayout from "@/workspace/integrations/IntegrationsLayout.vue";
</script>

<template>
  <IntegrationsLayout />
</template>
