<script setup lang="ts">
/** Warns that the promo codes and promoters of one night do not apply to the other nights. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { useCodes, usePromoters } from "@/workspace/selling/queries";

const { eventId, text } = defineProps<{ eventId: string; text: string }>();

const codes = useCodes(eventId, () => "");
const promoters = usePromoters(eventId);
const hasOwnTools = computed(
  () =>
    Boolean(codes.data.value?.pages[0]?.items.length) ||
    promoters.data.value?.items.some(({ scope }) => scope === "event"),
);
</script>

<template>
  <p v-if="hasOwnTools" class="notice small">{{ text }} {{ t("series.ownTools.hidden") }}</p>
</template>
