<script setup lang="ts">
/** Selects the preferred city, whose events are listed first on the home page. */
import { computed } from "vue";
import { city } from "@/events/city";
import { useCities } from "@/events/queries";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const eventCities = useCities();
const cities = computed(() =>
  [...new Set([...eventCities.value, city.value])].filter(Boolean).sort(),
);
</script>

<template>
  <section>
    <FormField v-slot="{ bind }" :label="t('city.title')" :hint="t('city.hint')">
      <select v-bind="bind" v-model="city">
        <option value="">{{ t("city.none") }}</option>
        <option v-for="name in cities" :key="name">{{ name }}</option>
      </select>
    </FormField>
  </section>
</template>
