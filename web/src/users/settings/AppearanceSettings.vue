<script setup lang="ts">
/** Language and theme settings, which apply immediately and are saved to the account. */
import { useRoute, useRouter } from "vue-router";
import FormField from "@/kit/components/FormField.vue";
import { hasLanguageChoice, language, LANGUAGES, t } from "@/kit/language";
import { theme, THEMES } from "@/kit/theme";
import { showSaveError } from "@/moderation/errors";
import { useAccountChange, type Change } from "@/users/account";

const route = useRoute();
const router = useRouter();
const { mutateAsync } = useAccountChange();

function saveAccount(account: Change["account"]): void {
  mutateAsync({ account }).catch(showSaveError);
}

function changeLanguage(event: Event): void {
  const newLanguage = (event.target as HTMLSelectElement).value;
  saveAccount({ language: newLanguage });
  void router.replace({ params: { ...route.params, language: newLanguage }, hash: route.hash });
}

function saveTheme(): void {
  const isDark = matchMedia("(prefers-color-scheme: dark)").matches;
  saveAccount({ darkMode: theme.value === "dark" || (theme.value === "system" && isDark) });
}
</script>

<template>
  <div class="stack">
    <FormField
      v-if="hasLanguageChoice"
      v-slot="{ bind }"
      :label="t('language')"
      :hint="t('users.languageHint')"
    >
      <select v-bind="bind" :value="language" @change="changeLanguage">
        <option v-for="(name, code) in LANGUAGES" :key="code" :value="code" :lang="code">
          {{ name }}
        </option>
      </select>
    </FormField>
    <fieldset>
      <legend class="strong">{{ t("users.theme") }}</legend>
      <p class="row">
        <label v-for="option in THEMES" :key="option" class="row small">
          <input v-model="theme" type="radio" name="theme" :value="option" @change="saveTheme" />
          {{ t(`users.theme.${option}`) }}
        </label>
      </p>
    </fieldset>
  </div>
</template>

<style scoped>
legend {
  font: inherit;
  font-weight: 650;
}

label {
  min-block-size: 2.75rem;
}
</style>
