<script setup lang="ts">
/** The help and about pages, and the installation's legal documents. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import { hasOwnName } from "@/kit/branding";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t, tOr, type Key } from "@/kit/language";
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

/** Returns a section's text. Texts about the software have a variant for a site with its own name. */
function text(section: string, part: string): string {
  const key = `${topic.value}.${section}.${part}`;
  return hasOwnName ? tOr(`${key}.branded`, t(key as Key)) : t(key as Key);
}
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
