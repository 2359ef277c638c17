<script setup lang="ts">
/** Warns about entries that the server does not have, also on a revoked or expired device. */
import { t } from "@/kit/language";
import type { TillSnapshot } from "@/ticketing/box-office/useTill";

defineProps<{ snapshot: TillSnapshot }>();
</script>

<template>
  <span v-if="snapshot.unsentEntries" class="chip warn">
    {{ t("till.unsent", { count: snapshot.unsentEntries }) }}
  </span>
  <span v-if="snapshot.invalidEntries" class="chip bad">
    {{ t("till.invalid", { count: snapshot.invalidEntries }) }}
  </span>
</template>

<style scoped>
.warn {
  border-color: var(--warn);
  color: var(--warn);
}

.bad {
  border-color: var(--bad);
  color: var(--bad);
}
</style>
