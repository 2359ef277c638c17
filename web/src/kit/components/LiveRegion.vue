<script setup lang="ts">
/** An ARIA live region. Each modal dialog needs its own, because the page behind it is inert. */
import { announcement } from "@/kit/toasts";
</script>

<template>
  <p role="status" class="unseen">{{ announcement }}</p>
</template>

<style scoped>
/* Pin the region to the bottom edge, or it would make a full-height page scroll. */
p {
  inset-block-end: 0;
}
</style>
