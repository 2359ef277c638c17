<script setup lang="ts">
/** The widget's options, with its snippet and a preview that runs the real script. */
import { computed, h, reactive, ref, useTemplateRef } from "vue";
import { useAllOwnSeries } from "@/events/series/queries";
import FormField from "@/kit/components/FormField.vue";
import { LANGUAGES, t } from "@/kit/language";
import { promoterRefOf } from "@/kit/promoterRef";
import { formatDay } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { organizerId } from "@/teams/acting";
import { MAX_CODE_LENGTH } from "@/ticketing/buying/promotion";
import { useOrganizedEvents } from "@/workspace/eventFilter";
import IntegrationsLayout from "@/workspace/integrations/IntegrationsLayout.vue";
import { SCRIPT_PATH, snippet } from "@/workspace/integrations/widget/snippet";

const { events } = useOrganizedEvents({ withCoHosted: true });
const series = useAllOwnSeries();
/** The attribute that selects a series or an event. Without it, the widget lists all events. */
const subject = ref<Record<string, string>>();
const form = reactive({ lang: "", theme: "", promoter: "", code: "" });
const promoterError = computed(() =>
  form.promoter && !promoterRefOf({ ref: form.promoter }) ? t("widget.promoterInvalid") : "",
);
const attributes = computed(() => ({
  ...(subject.value ?? { organizer: organizerId.value }),
  ...Object.fromEntries(Object.entries(form).filter(([, value]) => value)),
}));
const html = computed(() => snippet(location.origin, attributes.value, t("ticketing.title")));

const Preview = () =>
  h("ticket-widget", { key: html.value, ...attributes.value }, h("p", t("widget.loading")));
if (!customElements.get("ticket-widget")) {
  const script = document.createElement("script");
  document.head.append(Object.assign(script, { type: "module", src: SCRIPT_PATH }));
}

const field = useTemplateRef("field");
async function copy(): Promise<void> {
  try {
    await navigator.clipboard.writeText(html.value);
    showToast(t("widget.copied"));
  } catch {
    field.value?.select();
    showToast(t("widget.copyFailed"), "bad");
  }
}
</script>

<template>
  <IntegrationsLayout>
    <p>{{ t("widget.intro") }}</p>
    <div class="columns">
      <div class="panel stack">
        <FormField v-slot="{ bind }" :label="t('widget.content')">
          <select v-model="subject" v-bind="bind">
            <option :value="undefined">{{ t("standing.organization") }}</option>
            <option
              v-for="{ seriesId, title } in series"
              :key="seriesId"
              :value="{ series: seriesId }"
            >
              {{ t("standing.namedSeries", { title: title || t("event.untitled") }) }}
            </option>
            <option v-for="event in events" :key="event.eventId" :value="{ event: event.eventId }">
              {{ formatDay(event) }} · {{ event.title ?? t("event.untitled") }}
            </option>
          </select>
        </FormField>
        <FormField v-slot="{ bind }" :label="t('language')">
          <select v-model="form.lang" v-bind="bind">
            <option value="">{{ t("widget.pageLanguage") }}</option>
            <option
              v-for="(name, code) in LANGUAGES"
              :key="code"
              :value="code"
              :lang="code"
              translate="no"
            >
              {{ name }}
            </option>
          </select>
        </FormField>
        <FormField v-slot="{ bind }" :label="t('widget.theme')">
          <select v-model="form.theme" v-bind="bind">
            <option value="">{{ t("theme.light") }}</option>
            <option value="dark">{{ t("theme.dark") }}</option>
          </select>
        </FormField>
        <FormField
          v-slot="{ bind }"
          :label="t('widget.promoter')"
          :hint="t('widget.promoterHint')"
          :error="promoterError"
        >
          <input
            v-model.lazy.trim="form.promoter"
            v-bind="bind"
            autocomplete="off"
            autocapitalize="none"
          />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('widget.code')">
          <!-- The preview checks the code, and each incomplete one would count as a failed guess. -->
          <input
            v-model.lazy.trim="form.code"
            v-bind="bind"
            :maxlength="MAX_CODE_LENGTH"
            autocomplete="off"
          />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('widget.snippet')" :hint="t('widget.snippetHint')">
          <textarea ref="field" v-bind="bind" :value="html" rows="7" dir="ltr" readonly />
        </FormField>
        <p>
          <button type="button" class="button main" @click="copy">{{ t("widget.copy") }}</button>
        </p>
      </div>
      <section class="stack small" :aria-label="t('widget.preview')">
        <h2>{{ t("widget.preview") }}</h2>
        <Preview />
      </section>
    </div>
  </IntegrationsLayout>
</template>

<style scoped>
.columns {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(20rem, 100%), 1fr));
  align-items: start;
  gap: var(--gap-large);
}

select {
  text-overflow: ellipsis;
}

textarea {
  font-family: ui-monospace, monospace;
  font-size: var(--step--1);
}
</style>
