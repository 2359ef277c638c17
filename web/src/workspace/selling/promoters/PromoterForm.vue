<script setup lang="ts">
/** Adds a promoter. */
import { useMutation } from "@pinia/colada";
import { reactive, watch } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { eventParams, useRefresh } from "@/workspace/door/queries";
import { errorText } from "@/workspace/selling/errors";
import { suggestRef } from "@/workspace/selling/links";

const { eventId } = defineProps<{ eventId: string }>();
const emit = defineEmits<{
  added: [promoter: { id: string; name: string; ref: string; salesUrl: string }];
}>();

const draft = reactive({ name: "", ref: "" });
// Suggest a `ref` until the user has changed it.
watch(
  () => draft.name,
  (name, previousName) => {
    if (draft.ref === suggestRef(previousName)) draft.ref = suggestRef(name);
  },
);
const { mutate, error, isLoading } = useMutation({
  mutation: () => {
    const params = eventParams(eventId);
    return body(ticketing.POST("/events/{event_id}/promoters", { params, body: draft }));
  },
  onSuccess: (promoter) => emit("added", { ...promoter, name: draft.name }),
  onSettled: useRefresh(),
});
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <FormField v-slot="{ bind }" :label="t('guests.name')">
      <input v-model.trim="draft.name" v-bind="bind" maxlength="60" required autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('promoters.ref')" :hint="t('promoters.refHint')">
      <input
        v-model.trim="draft.ref"
        v-bind="bind"
        maxlength="40"
        required
        autocomplete="off"
        autocapitalize="none"
        spellcheck="false"
      />
    </FormField>
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("promoters.add") }}</button>
    </p>
  </form>
</template>
