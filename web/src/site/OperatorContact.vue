<script setup lang="ts">
/** The installation's contact address, if one is configured. */
import { t } from "@/kit/language";
import { useLegalTexts } from "@/site/legal";

const { data } = useLegalTexts();
</script>

<template>
  <p v-if="data?.contactEmail">
    {{ t("legal.contact") }} <a :href="`mailto:${data.contactEmail}`">{{ data.contactEmail }}</a>
  </p>
</template>
