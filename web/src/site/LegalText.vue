<script setup lang="ts">
/** One of the installation's legal documents, rendered as plain text. */
import { computed } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { language, t } from "@/kit/language";
import { useLegalTexts, type LegalTopic } from "@/site/legal";

const { topic } = defineProps<{ topic: LegalTopic }>();

const query = useLegalTexts();
const text = computed(() => query.data.value?.[topic]);
</script>

<template>
  <QueryResult :query="query">
    <template v-if="text">
      <p v-if="text.language !== language" class="notice">{{ t("legal.otherLanguage") }}</p>
      <section
        v-for="(section, index) in text.sections"
        :key="index"
        class="stack small"
        :lang="text.language"
      >
        <h2 v-if="section.title">{{ section.title }}</h2>
        <p v-for="(paragraph, position) in section.paragraphs" :key="position" class="prose">
          {{ paragraph }}
        </p>
      </section>
    </template>
    <p v-else class="notice">{{ t("legal.missing") }}</p>
  </QueryResult>
</template>
