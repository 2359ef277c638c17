<script setup lang="ts">
/** Reads the next code: by the camera where the browser can, else typed, pasted or from a scanner. */
import { onScopeDispose, ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { isForPage } from "@/site/shortcuts";
import { read } from "@/ticketing/door/admission";
import CameraPicture from "@/ticketing/door/CameraPicture.vue";

const emit = defineEmits<{ read: [text: string] }>();

const field = useTemplateRef("field");
// Browsers offer the camera only on HTTPS and localhost.
const hasCamera = "mediaDevices" in navigator;
const isOn = ref(false);
const text = ref("");
const error = ref("");

function take(): void {
  error.value = read(text.value) ? "" : t("ticketing.noCode");
  // What is no ticket clears the verdict, too: it was about somebody else.
  emit("read", text.value);
  if (!error.value) text.value = "";
}

/** Leads what is typed anywhere into the field: a scanner is a keyboard, and knows no shortcuts. */
function lead(event: KeyboardEvent): void {
  if (!/^\S$/.test(event.key) || !isForPage(event)) return;
  event.stopPropagation();
  field.value?.focus({ preventScroll: true });
}

window.addEventListener("keydown", lead, true);
onScopeDispose(() => window.removeEventListener("keydown", lead, true));
</script>

<template>
  <div class="stack">
    <CameraPicture v-if="isOn" @read="emit('read', $event)" />
    <button v-if="hasCamera" type="button" class="button main" @click="isOn = !isOn">
      {{ isOn ? t("ticketing.cameraOff") : t("ticketing.cameraOn") }}
    </button>
    <form novalidate @submit.prevent="take">
      <FormField
        v-slot="{ bind }"
        :label="t('ticketing.typeCode')"
        :hint="t('ticketing.typeCodeHint')"
        :error="error"
      >
        <div class="row small">
          <input ref="field" v-model="text" v-bind="bind" autocomplete="off" spellcheck="false" />
          <button class="button">{{ t("ticketing.check") }}</button>
        </div>
      </FormField>
    </form>
  </div>
</template>

<style scoped>
.row {
  flex-wrap: nowrap;
}
</style>
