<script setup lang="ts">
/** Chooses the add-on that each scan redeems. The choice survives a reload, or scans would admit. */
import { watch } from "vue";
import { t } from "@/kit/language";
import { tabStorage } from "@/kit/storage";
import type { Config } from "@/ticketing/scanner/protocol";

const { addOns } = defineProps<{ addOns: NonNullable<Config["addOns"]> }>();
/** The ID of the add-on. It is empty while scans check guests in or out. */
const addOnId = defineModel<string>({ required: true });

const STORAGE_KEY = "door-add-on";

addOnId.value = addOns.find(({ id }) => id === tabStorage.getItem(STORAGE_KEY))?.id ?? "";
watch(addOnId, (id) => tabStorage.setItem(STORAGE_KEY, id));
</script>

<template>
  <select v-model="addOnId" :class="{ active: addOnId }" :aria-label="t('addOns.scanner.mode')">
    <option value="">{{ t("addOns.scanner.mode") }}</option>
    <option v-for="{ id, name } in addOns" :key="id" :value="id">{{ name }}</option>
  </select>
</template>

<style scoped>
select {
  min-inline-size: 0;
  font-weight: 650;
  text-overflow: ellipsis;
}

.active {
  background-color: var(--lamp);
  color: var(--on-lamp);
}
</style>
