<script setup lang="ts">
/** Selects the city to browse. The parent provides the label. */
import { computed } from "vue";
import { city } from "@/events/city";
import { useCities } from "@/events/queries";
import { locale, t } from "@/kit/language";

const eventCities = useCities();
// Include the selected city even if it has no upcoming events.
const cities = computed(() =>
  [...new Set([...eventCities.value, city.value])]
    .filter(Boolean)
    .sort((a, b) => a.localeCompare(b, locale.value)),
);
</script>

<template>
  <select v-model="city">
    <option value="">{{ t("city.none") }}</option>
    <option v-for="name in cities" :key="name" :value="name">{{ name }}</option>
  </select>
</template>
