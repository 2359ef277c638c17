<script setup lang="ts">
/** The footer, with help links and the language selector. */
import { useRoute, useRouter } from "vue-router";
import { hasLanguageChoice, language, LANGUAGES, t } from "@/kit/language";
import { useAccountChange } from "@/users/account";
import { isShortcutListOpen } from "@/site/shortcuts";
import { userId } from "@/users/session";

const route = useRoute();
const router = useRouter();
const { mutate: saveAccount } = useAccountChange();

function changeLanguage(event: Event): void {
  const newLanguage = (event.target as HTMLSelectElement).value;
  const params = { ...route.params, language: newLanguage };
  if (userId.value) saveAccount({ account: { language: newLanguage } });
  void router.push({ name: route.name ?? "home", params, query: route.query });
}
</script>

<template>
  <footer>
    <nav :aria-label="t('footer.label')" class="row">
      <RouterLink
        v-for="topic in ['help', 'about', 'privacy', 'terms', 'imprint'] as const"
        :key="topic"
        :to="{ name: 'text', params: { topic } }"
      >
        {{ t(`${topic}.title`) }}
      </RouterLink>
      <RouterLink :to="{ name: 'scanner' }">{{ t("scanner.title") }}</RouterLink>
      <button type="button" class="keys" @click="isShortcutListOpen = true">
        {{ t("shortcuts.title") }}
      </button>
    </nav>
    <label v-if="hasLanguageChoice" class="row small">
      {{ t("language") }}
      <select :value="language" @change="changeLanguage">
        <option v-for="(name, code) in LANGUAGES" :key="code" :value="code" :lang="code">
          {{ name }}
        </option>
      </select>
    </label>
  </footer>
</template>

<style scoped>
footer {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  justify-content: space-between;
  gap: var(--gap);
  padding: var(--gap-large) clamp(1rem, 4vw, 2rem);
  border-block-start: 1px solid var(--line);
}

a,
.keys {
  display: inline-block;
  padding-block: 0.35rem;
  color: var(--quiet);
}

.keys {
  padding-inline: 0;
  border: 0;
  background: none;
  font: inherit;
  text-decoration: underline;
  cursor: pointer;
}

/* Hide the keyboard shortcuts button on touch devices. */
@media (hover: none) {
  .keys {
    display: none;
  }
}

select {
  inline-size: auto;
}
</style>
