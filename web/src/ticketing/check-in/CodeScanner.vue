<script setup lang="ts">
/** Reads ticket codes from the camera, the keyboard or a barcode scanner. */
import { ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import CameraScanner from "@/ticketing/check-in/CameraScanner.vue";
import { useKeyboardWedge } from "@/ticketing/check-in/keyboardWedge";
import { parseEntry } from "@/ticketing/check-in/ticketCode";

const { hasEvent } = defineProps<{ hasEvent: boolean }>();
const emit = defineEmits<{ read: [text: string] }>();

const field = useTemplateRef("field");
// Browsers offer the camera only on HTTPS and localhost.
const hasCamera = "mediaDevices" in navigator;
const isCameraOn = ref(false);
const text = ref("");
const error = ref("");

function submit(): void {
  error.value = parseEntry(text.value, hasEvent) ? "" : t("ticketing.invalidCode");
  // Emit invalid codes too, so that the previous attendee's result is cleared.
  emit("read", text.value);
  if (!error.value) text.value = "";
}

useKeyboardWedge(field);
</script>

<template>
  <div class="stack">
    <CameraScanner v-if="isCameraOn" @read="emit('read', $event)" />
    <button v-if="hasCamera" type="button" class="button main" @click="isCameraOn = !isCameraOn">
      {{ isCameraOn ? t("ticketing.cameraOff") : t("ticketing.cameraOn") }}
    </button>
    <form novalidate @submit.prevent="submit">
      <FormField
        v-slot="{ bind }"
        :label="t('ticketing.codeField')"
        :hint="t('ticketing.codeFieldHint')"
        :error="error"
      >
        <div class="row small">
          <input
            ref="field"
            v-model="text"
            v-bind="bind"
            autocomplete="off"
            autocapitalize="characters"
            autocorrect="off"
            spellcheck="false"
          />
          <button class="button">{{ t("ticketing.submitCode") }}</button>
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
