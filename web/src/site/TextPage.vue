<script setup lang="ts">
/** The static help, about, privacy and terms pages. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t, type Key } from "@/kit/language";

const SECTIONS = {
  help: ["buy", "find", "door", "refund", "changes", "organize", "contact"],
  about: ["what", "organizers", "who", "open"],
  privacy: [
    "data",
    "visibility",
    "emails",
    "cookies",
    "analytics",
    "providers",
    "retention",
    "rights",
  ],
  terms: ["contract", "tickets", "refunds", "organizers", "conduct"],
} as const;
type Topic = keyof typeof SECTIONS;

const route = useRoute();
const topic = computed(() => route.params.topic as Topic);
const text = (section: string, part: string) => t(`${topic.value}.${section}.${part}` as Key);
</script>

<template>
  <article class="page narrow stack large">
    <PageTitle :title="t(`${topic}.title`)" />
    <section v-for="section in SECTIONS[topic]" :id="section" :key="section" class="stack small">
      <h2>{{ text(section, "title") }}</h2>
      <p class="prose">{{ text(section, "text") }}</p>
    </section>
  </article>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}
</style>
