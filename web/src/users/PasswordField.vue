<script setup lang="ts">
/** A password input with a show/hide toggle. */
import { ref } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const {
  label,
  name,
  autocomplete,
  hint = "",
  error = "",
} = defineProps<{
  label: string;
  name: string;
  autocomplete: "current-password" | "new-password";
  hint?: string;
  error?: string;
}>();
const password = defineModel<string>({ required: true });
const isShown = ref(false);
</script>

<template>
  <FormField v-slot="{ bind }" :label="label" :hint="hint" :error="error">
    <div class="both">
      <input
        v-bind="bind"
        v-model="password"
        :type="isShown ? 'text' : 'password'"
        :name="name"
        :autocomplete="autocomplete"
        maxlength="255"
        autocapitalize="none"
        spellcheck="false"
        required
      />
      <button
        type="button"
        class="button"
        :aria-pressed="isShown"
        :aria-label="t('users.showPassword')"
        @click="isShown = !isShown"
      >
        {{ t(isShown ? "users.hide" : "users.show") }}
      </button>
    </div>
  </FormField>
</template>

<style scoped>
.both {
  display: flex;
  gap: var(--gap-small);
}

button {
  flex: none;
}
</style>
