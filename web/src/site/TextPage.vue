<script setup lang="ts">
/** The help and about pages, and the installation's legal documents. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t, type Key } from "@/kit/language";
import type { LegalTopic } from "@/site/legal";
import LegalText from "@/site/LegalText.vue";
import OperatorContact from "@/site/OperatorContact.vue";

const SECTIONS = {
  help: ["buy", "find", "door", "refund", "changes", "organize", "contact"],
  about: ["what", "organizers", "who", "open"],
} as const;
type Topic = keyof typeof SECTIONS | LegalTopic;

const route = useRoute();
const topic = computed(() => route.params.topic as Topic);
const text = (section: string, part: string) => t(`${topic.value}.${section}.${part}` as Key);
</script>

<template>
  <article class="page narrow stack large">
    <PageTitle :title="t(`${topic}.title`)" />
    <template v-if="topic === 'help' || topic === 'about'">
      <section v-for="section in SECTIONS[topic]" :id="section" :key="section" class="stack small">
        <h2>{{ text(section, "title") }}</h2>
        <p class="prose">{{ text(section, "text") }}</p>
      </section>
    </template>
    <LegalText v-else :topic="topic" />
    <OperatorContact v-if="topic !== 'about'" />
  </article>
</template>

<style scoped>
article :deep(h2) {
  font-size: var(--step-1);
}
</style>
