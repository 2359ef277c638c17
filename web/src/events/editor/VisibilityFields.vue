<script setup lang="ts">
/** The switch that makes an event unlisted. */
import { useId } from "vue";
import { t } from "@/kit/language";

const unlisted = defineModel<boolean>({ required: true });
const hintId = useId();
</script>

<template>
  <div class="stack small">
    <label class="row strong">
      <input v-model="unlisted" type="checkbox" role="switch" :aria-describedby="hintId" />
      {{ t("event.unlisted") }}
    </label>
    <p :id="hintId" class="quiet">{{ t("editor.unlistedHint") }}</p>
  </div>
</template>
