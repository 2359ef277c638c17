<script setup lang="ts">
/** A decision's statement of reasons, the appeal and its outcome. */
import { useQuery, useQueryCache } from "@pinia/colada";
import { nextTick, ref, useTemplateRef } from "vue";
import { useRoute } from "vue-router";
import { body, users } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { language, t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import DecisionStatus from "@/moderation/decisions/DecisionStatus.vue";
import { useFormSubmit } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

const path = { decision_id: String(useRoute().params.id) };
const decision = useQuery({
  key: () => ["moderation", "decision", path.decision_id, language.value],
  query: () => {
    const params = { path, query: { language: language.value } };
    return body(users.GET("/moderation/decisions/{decision_id}", { params }));
  },
  staleTime: 0,
});

const cache = useQueryCache();
const text = ref("");
const appealSection = useTemplateRef<HTMLElement>("appealSection");
const { errors, isSubmitting, submit } = useFormSubmit(useTemplateRef("form"), async () => {
  const options = { params: { path }, body: { text: text.value } };
  try {
    await body(users.POST("/moderation/decisions/{decision_id}/appeal", options));
  } finally {
    // Also refetch after an error: the appeal may have been stored, or the decision reversed.
    await cache.invalidateQueries({ key: ["moderation"] }).catch(() => undefined);
    await nextTick();
    appealSection.value?.focus();
  }
});
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('decisions.title')" />
    <VerifyEmail v-if="needsVerification(decision.error.value)" @retry="decision.refetch()" />
    <QueryResult v-else v-slot="{ data }" :query="decision">
      <DecisionStatus :decision="data" />
      <section v-if="data.resolution" class="panel stack">
        <h2>{{ t("decisions.resolution") }}</h2>
        <p class="prose">{{ data.resolution.explanation }}</p>
        <p class="quiet small">{{ formatDateTime(data.resolution.createdAt) }}</p>
      </section>
      <article class="panel stack" :lang="data.language">
        <h2>{{ data.subject }}</h2>
        <p v-for="(paragraph, index) in data.paragraphs" :key="index" class="prose">
          {{ paragraph }}
        </p>
      </article>
      <section
        v-if="data.appeal"
        ref="appealSection"
        class="panel stack"
        tabindex="-1"
        :aria-label="t('decisions.ownAppeal')"
      >
        <h2>{{ t("decisions.ownAppeal") }}</h2>
        <p class="prose">{{ data.appeal.text }}</p>
        <p class="quiet small">{{ formatDateTime(data.appeal.createdAt) }}</p>
        <p v-if="!data.resolution" class="notice">{{ t("decisions.appealPending") }}</p>
      </section>
      <form
        v-else-if="data.canAppeal"
        ref="form"
        class="panel stack"
        novalidate
        @submit.prevent="submit"
      >
        <h2>{{ t("decisions.appeal") }}</h2>
        <FormField
          v-slot="{ bind }"
          :label="t('decisions.appealField')"
          :hint="t('decisions.appealHint')"
          :error="errors.text"
        >
          <textarea
            v-bind="bind"
            v-model.trim="text"
            name="text"
            maxlength="2000"
            rows="6"
            required
          />
        </FormField>
        <SubmitButton
          :label="t('decisions.appealSend')"
          :problem="errors['']"
          :is-submitting="isSubmitting"
        />
      </form>
      <p v-else-if="errors['']" class="notice bad" role="alert">{{ errors[""] }}</p>
    </QueryResult>
    <p>
      <RouterLink :to="{ name: 'moderation' }" class="button">{{
        t("moderation.title")
      }}</RouterLink>
    </p>
  </div>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}
</style>
