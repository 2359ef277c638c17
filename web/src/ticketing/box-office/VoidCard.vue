<script setup lang="ts">
/** A void that waits for a lead, on a device or in the workspace. */
import { useId } from "vue";
import { t } from "@/kit/language";

defineProps<{ payment: string; origin: string; reason?: string | null; isBusy: boolean }>();
const emit = defineEmits<{ decide: [isApproved: boolean] }>();

const id = useId();
</script>

<template>
  <li class="panel stack small">
    <p :id class="strong">{{ payment }}</p>
    <p>{{ reason || t("till.abandoned") }}</p>
    <p class="quiet small">{{ origin }}</p>
    <div class="row small">
      <!-- The second tap of a double tap could hit the next void. -->
      <button
        v-for="isApproved in [true, false]"
        :key="String(isApproved)"
        type="button"
        :class="['button', { main: isApproved }]"
        :aria-describedby="id"
        :aria-disabled="isBusy"
        @click="isBusy || $event.detail > 1 || emit('decide', isApproved)"
      >
        {{ t(isApproved ? "till.approve" : "till.reject") }}
      </button>
    </div>
  </li>
</template>

<style scoped>
li {
  overflow-wrap: anywhere;
}
</style>
