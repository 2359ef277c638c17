<script setup lang="ts">
/** The checkout questions of an event. Each change saves the whole list. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { typeName } from "@/ticketing/offers";
import type { Question } from "@/ticketing/questions/answers";
import { eventParams } from "@/workspace/door/queries";
import QuestionForm from "@/workspace/questions/QuestionForm.vue";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import { errorText } from "@/workspace/selling/errors";

const { eventId } = defineProps<{ eventId: string }>();

const MAX_QUESTIONS = 10;

const params = eventParams(eventId);
const query = useQuery({
  key: ["ticketing", "questions", eventId],
  query: () => body(ticketing.GET("/events/{event_id}/questions", { params })),
  staleTime: 0,
});
const questions = computed(() => query.data.value?.items ?? []);
const types = computed(() => query.data.value?.ticketTypes ?? []);
/** The position of the question in the form. The list's length stands for a new one. */
const editedIndex = ref<number>();
const isSuspended = useIsOrganizerSuspended();
useFocusFallback(useTemplateRef("section"));

const cache = useQueryCache();
const { mutate, error, isLoading, reset } = useMutation({
  mutation: async (list: Question[]) => {
    const options = { params, body: { questions: list } };
    await body(ticketing.PUT("/events/{event_id}/questions", options));
    // The next change starts from this list, so it must be current.
    await cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  },
  onSuccess: () => {
    editedIndex.value = undefined;
    showToast(t("selling.saved"));
  },
  onError: (failure) => editedIndex.value ?? showToast(errorText(failure), "bad"),
});

function edit(index: number): void {
  reset();
  editedIndex.value = index;
}

function splice(start: number, count: number, ...added: Question[]): void {
  const list = [...questions.value];
  list.splice(start, count, ...added);
  if (!isLoading.value) mutate(list);
}

function moveUp(index: number): void {
  splice(index - 1, 2, ...questions.value.slice(index - 1, index + 1).reverse());
}

function describe({ kind, scope, isRequired, ticketTypeIds }: Question): string {
  const names = types.value.filter(({ id }) => ticketTypeIds?.includes(id));
  return [
    t(`questions.kind.${kind}`),
    t(`questions.scope.${scope}`),
    isRequired && t("questions.required"),
    ticketTypeIds && (names.map(({ name }) => typeName(name)).join(", ") || t("questions.noType")),
  ]
    .filter(Boolean)
    .join(" · ");
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('selling.tab.questions')">
    <QueryResult :query="query">
      <fieldset class="stack" :disabled="isSuspended">
        <div class="row apart">
          <p class="quiet intro">{{ t("questions.intro") }}</p>
          <button
            v-if="questions.length < MAX_QUESTIONS"
            type="button"
            class="button main"
            @click="edit(questions.length)"
          >
            {{ t("questions.add") }}
          </button>
        </div>
        <ol v-if="questions.length">
          <li v-for="(question, index) in questions" :key="question.label" class="row apart">
            <div class="details">
              <p class="strong">{{ question.label }}</p>
              <p class="quiet small">{{ describe(question) }}</p>
            </div>
            <div class="row small">
              <button v-if="index" type="button" class="button plain" @click="moveUp(index)">
                {{ t("questions.moveUp") }} <span class="unseen">{{ question.label }}</span>
              </button>
              <ConfirmButton
                :label="t('questions.delete')"
                :subject="question.label"
                :warning="t('questions.deleteHint')"
                @confirm="splice(index, 1)"
              />
              <button type="button" class="button" @click="edit(index)">
                {{ t("edit") }} <span class="unseen">{{ question.label }}</span>
              </button>
            </div>
          </li>
        </ol>
      </fieldset>
    </QueryResult>
    <ModalDialog
      :model-value="editedIndex !== undefined"
      :title="t(editedIndex === questions.length ? 'questions.add' : 'questions.edit')"
      @update:model-value="editedIndex = undefined"
    >
      <QuestionForm
        v-if="editedIndex !== undefined"
        :question="questions[editedIndex]"
        :others="questions.filter((_, index) => index !== editedIndex)"
        :types="types"
        :problem="error ? errorText(error) : ''"
        :is-saving="isLoading"
        @save="splice(editedIndex, 1, $event)"
      />
    </ModalDialog>
  </section>
</template>

<style scoped>
ol {
  padding: 0;
  list-style: none;
}

li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.intro,
.details {
  flex: 1 1 14rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}
</style>
