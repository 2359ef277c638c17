<script setup lang="ts">
/** The city selector as a form field. */
import CitySelect from "@/events/CitySelect.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
</script>

<template>
  <section>
    <FormField v-slot="{ bind }" :label="t('city.title')" :hint="t('city.hint')">
      <CitySelect v-bind="bind" />
    </FormField>
  </section>
</template>
