<script setup lang="ts">
/** The switch that makes an event unlisted, and the link to share. */
import { computed, useId } from "vue";
import { useRouter } from "vue-router";
import { eventRoute } from "@/events/routes";
import { copyLink } from "@/kit/clipboard";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const {
  eventId,
  slug = null,
  isDraft,
} = defineProps<{ eventId: string; slug?: string | null; isDraft: boolean }>();
const unlisted = defineModel<boolean>({ required: true });

const router = useRouter();
const hintId = useId();
const link = computed(() => location.origin + router.resolve(eventRoute({ eventId, slug })).href);
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("editor.visibility") }}</legend>
    <div class="stack small">
      <label class="row strong">
        <input v-model="unlisted" type="checkbox" role="switch" :aria-describedby="hintId" />
        {{ t("event.unlisted") }}
      </label>
      <p :id="hintId" class="quiet">{{ t("editor.unlistedHint") }}</p>
    </div>
    <FormField
      v-if="unlisted && eventId"
      v-slot="{ bind }"
      :label="t('editor.link')"
      :hint="isDraft ? t('editor.linkDraftHint') : ''"
    >
      <div class="row small">
        <input v-bind="bind" :value="link" readonly class="link" />
        <button type="button" class="button" @click="copyLink(link)">
          {{ t("editor.copyLink") }}
        </button>
      </div>
    </FormField>
  </fieldset>
</template>

<style scoped>
.link {
  flex: 1 1 12rem;
}
</style>
