<script setup lang="ts">
/** Shows that a list is limited to one account, with a button that removes the filter. */
import { t } from "@/kit/language";

const accountId = defineModel<string>({ required: true });
</script>

<template>
  <p v-if="accountId" class="notice row apart small">
    {{ t("admin.accountFilter", { id: accountId }) }}
    <button type="button" class="chip" @click="accountId = ''">
      {{ t("explore.clearFilters") }}
    </button>
  </p>
</template>
