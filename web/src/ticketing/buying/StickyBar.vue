<script setup lang="ts">
/** The event page's main action, at the bottom of a phone's screen. */
const { text } = defineProps<{ text: string }>();
</script>

<template>
  <!-- As the last element of the page, the sticky bar never hides the end of the content. -->
  <Teleport defer to="#content">
    <p class="row apart edge">
      <span class="strong number">{{ text }}</span>
      <slot />
    </p>
  </Teleport>
</template>

<style scoped>
.edge {
  position: sticky;
  inset-block-end: var(--bar);
  z-index: 4;
  padding: 0.6rem 1rem;
  background: var(--raised);
  border-block-start: 1px solid var(--line);
}

@media (width >= 48rem) {
  .edge {
    display: none;
  }
}
</style>

<style>
/* Keep focused elements from scrolling under the sticky bar. */
@media (width < 48rem) {
  html:has(#content > .edge) {
    scroll-padding-block-end: calc(var(--bar) + 5.5rem);
  }
}
</style>
