<script setup lang="ts">
/** Sends a report with the details that Article 16 of the Digital Services Act requires. */
import { computed, reactive, shallowRef, useId, useTemplateRef, watch } from "vue";
import { body, users } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { language, t } from "@/kit/language";
import { GROUNDS, moderationLabel, type Ground, type TargetType } from "@/moderation/labels";
import { reportRoute } from "@/moderation/reports/routes";
import OperatorContact from "@/site/OperatorContact.vue";
import { useFormSubmit } from "@/users/formSubmit";
import { userId } from "@/users/session";
import SubmitButton from "@/users/SubmitButton.vue";

const { targetType, targetId, explanation } = defineProps<{
  targetType: TargetType;
  targetId: string;
  explanation: string;
}>();

const MAX_EXPLANATION = 2000;

const fields = reactive({
  ground: "",
  explanation: Array.from(explanation).slice(0, MAX_EXPLANATION).join(""),
  name: "",
  email: "",
});
const receipt = shallowRef<{ id: string; token: string }>();
const mayBeAnonymous = computed(() => fields.ground === "child-abuse");
const goodFaithErrorId = useId();

async function send(): Promise<void> {
  const report = {
    targetType,
    targetId,
    ground: fields.ground as Ground,
    explanation: fields.explanation,
    goodFaith: true,
    name: fields.name || undefined,
    email: fields.email || undefined,
    language: language.value,
  } as const;
  receipt.value = await body(users.POST("/moderation/reports", { body: report }));
}

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef("form"),
  send,
  ({ status }) => (status === 404 ? { "": t("reporting.targetGone") } : undefined),
);
const isTargetGone = computed(() => errors.value[""] === t("reporting.targetGone"));

watch(useTemplateRef<HTMLElement>("confirmation"), (element) => element?.focus());
</script>

<template>
  <template v-if="receipt">
    <p ref="confirmation" class="notice good" tabindex="-1">{{ t("reporting.sent") }}</p>
    <p>
      <RouterLink :to="reportRoute(receipt)" class="button main">{{
        t("reporting.view")
      }}</RouterLink>
    </p>
  </template>
  <form v-else ref="form" class="stack" novalidate @submit.prevent="submit">
    <p class="quiet small">
      {{ t("reporting.hint") }}
      <!-- A chat has two participants, so the author can infer who reported a message. -->
      {{ targetType === "message" ? "" : t("reporting.confidential") }}
    </p>
    <FormField v-slot="{ bind }" :label="t('reporting.ground')" :error="errors.ground">
      <select v-bind="bind" v-model="fields.ground" name="ground" required>
        <option v-for="ground in GROUNDS" :key="ground" :value="ground">
          {{ moderationLabel("ground", ground) }}
        </option>
      </select>
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('reporting.explanation')"
      :hint="t('reporting.explanationHint')"
      :error="errors.explanation"
    >
      <textarea
        v-bind="bind"
        v-model.trim="fields.explanation"
        name="explanation"
        :maxlength="MAX_EXPLANATION"
        required
      />
    </FormField>
    <template v-if="!userId">
      <FormField
        v-slot="{ bind }"
        :label="t('reporting.name')"
        :hint="mayBeAnonymous ? t('reporting.anonymous') : ''"
        :error="errors.name"
      >
        <input
          v-bind="bind"
          v-model.trim="fields.name"
          name="name"
          autocomplete="name"
          maxlength="100"
          :required="!mayBeAnonymous"
        />
      </FormField>
      <FormField
        v-slot="{ bind }"
        :label="t('users.email')"
        :hint="t('reporting.emailHint')"
        :error="errors.email"
      >
        <input
          v-bind="bind"
          v-model.trim="fields.email"
          name="email"
          type="email"
          autocomplete="email"
          maxlength="254"
          :required="!mayBeAnonymous"
        />
      </FormField>
    </template>
    <div class="stack small">
      <label class="row">
        <input
          type="checkbox"
          name="goodFaith"
          required
          :aria-invalid="errors.goodFaith ? true : undefined"
          :aria-describedby="errors.goodFaith && goodFaithErrorId"
        />
        {{ t("reporting.goodFaith") }}
      </label>
      <p v-if="errors.goodFaith" :id="goodFaithErrorId" class="error strong">
        {{ errors.goodFaith }}
      </p>
    </div>
    <SubmitButton
      :label="t('reporting.send')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
    <OperatorContact v-if="isTargetGone" />
  </form>
</template>

<style scoped>
label {
  flex-wrap: nowrap;
}

.error {
  color: var(--bad);
}
</style>
