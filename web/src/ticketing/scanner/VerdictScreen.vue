<script setup lang="ts">
/** A full-screen verdict. It is not a modal dialog, so that the next code can be scanned. */
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import type { Result } from "@/ticketing/scanner/results";

defineProps<{ result: Result }>();
const emit = defineEmits<{ close: [] }>();
</script>

<template>
  <section :class="['verdict', result.tone]" :aria-label="t('scanner.result')">
    <div class="stack small message" @click="emit('close')">
      <AppIcon :name="result.icon" class="sign" />
      <h2>{{ result.title }}</h2>
      <p v-if="result.subject" class="subject">{{ result.subject }}</p>
      <p v-if="result.reason" class="reason strong">{{ result.reason }}</p>
      <p v-if="result.table" class="reason">{{ result.table }}</p>
      <p v-if="result.isOffline">{{ t("scanner.decidedOffline") }}</p>
    </div>
    <div class="stack small actions">
      <slot />
      <button type="button" class="button" @click="emit('close')">{{ t("scanner.next") }}</button>
    </div>
  </section>
</template>

<style scoped>
.verdict {
  position: fixed;
  inset: 0;
  z-index: 5;
  display: grid;
  grid-template-rows: 1fr auto;
  padding: 1rem;
  overflow-y: auto;
  color: var(--ground);
}

.good {
  background: var(--good);
}

.warn {
  background: var(--warn);
}

/* Much darker than the green, so that colour-blind staff can tell the two apart. */
.bad {
  background: oklch(48% 0.19 25);
  color: white;
}

.message {
  align-content: center;
  justify-items: center;
  text-align: center;
  overflow-wrap: anywhere;
}

.sign {
  inline-size: 9rem;
  block-size: 9rem;
}

h2 {
  font-size: var(--step-4);
}

.subject {
  font: 700 var(--step-3) / 1.1 var(--display);
}

.reason {
  font-size: var(--step-2);
  line-height: 1.25;
}

.actions {
  inline-size: min(100%, 32rem);
  justify-self: center;
}

.actions :deep(.button) {
  background: var(--ground);
  outline-color: var(--ground);
}
</style>
