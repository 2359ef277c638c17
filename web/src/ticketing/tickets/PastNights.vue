<script setup lang="ts">
/** Nights whose tickets open no door any more; nothing where there are none. */
import { computed } from "vue";
import { itemsOf } from "@/api/pages";
import MoreButton from "@/kit/components/MoreButton.vue";
import NightTickets from "@/ticketing/tickets/NightTickets.vue";
import { useOngoingNights } from "@/ticketing/tickets/ongoing";
import { useNights } from "@/ticketing/queries";

const { status, title } = defineProps<{ status: "CANCELLED" | "COMPLETED"; title: string }>();

const nights = useNights(status);
const ongoing = useOngoingNights();
const ids = computed(() => {
  const all = itemsOf(nights.data.value, String);
  return all.filter((id) => !ongoing.value.includes(id));
});
</script>

<template>
  <section v-if="ids.length" class="stack" :aria-label="title">
    <h2>{{ title }}</h2>
    <NightTickets v-for="id in ids" :key="id" :event-id="id" />
    <MoreButton :list="nights" />
  </section>
</template>
