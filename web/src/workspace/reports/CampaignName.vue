<script setup lang="ts">
/** The campaign that an order's link named. */
defineProps<{ id: string }>();
</script>

<template>
  <span translate="no">{{ id }}</span>
</template>
