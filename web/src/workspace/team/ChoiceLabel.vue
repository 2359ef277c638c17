<template>
  <label><slot /></label>
</template>

<style scoped>
label {
  display: flex;
  gap: var(--gap-small);
  padding-block: 0.25rem;
  cursor: pointer;
}

:slotted(input) {
  flex: none;
}
</style>
