<script setup lang="ts">
/** A style guide for developers that shows the app's colours, type scale and components. */
import { ref } from "vue";
import AppIcon, { ICONS } from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { theme, THEMES } from "@/kit/theme";
import { showToast } from "@/kit/toasts";

const COLOURS = ["ground", "raised", "sunken", "ink", "quiet", "line", "edge", "lamp", "accent"];
const isOpen = ref(false);
</script>

<template>
  <div class="page stack large">
    <PageTitle :title="t('style.title')" />
    <p class="row small">
      <button
        v-for="option in THEMES"
        :key="option"
        type="button"
        class="chip"
        :aria-pressed="theme === option"
        @click="theme = option"
      >
        {{ t(`theme.${option}`) }}
      </button>
    </p>
    <section class="stack" aria-labelledby="colours">
      <h2 id="colours">{{ t("style.colours") }}</h2>
      <ul class="grid">
        <li v-for="name in COLOURS" :key="name" class="row">
          <span class="colour" :style="{ background: `var(--${name})` }" />
          <code>{{ `--${name}` }}</code>
        </li>
      </ul>
    </section>
    <section class="stack" aria-labelledby="words">
      <h2 id="words">{{ t("style.typography") }}</h2>
      <p
        v-for="step in [4, 3, 2, 1, 0]"
        :key="step"
        :style="{ fontSize: `var(--step-${step})` }"
        class="sample"
      >
        {{ t("home.title") }}
      </p>
    </section>
    <section class="stack" aria-labelledby="parts">
      <h2 id="parts">{{ t("style.components") }}</h2>
      <p class="row">
        <button type="button" class="button main" @click="isOpen = true">
          {{ t("style.dialog") }}
        </button>
        <button type="button" class="button" @click="showToast(t('style.message'))">
          {{ t("style.message") }}
        </button>
        <button type="button" class="button danger">{{ t("style.danger") }}</button>
        <button type="button" class="button" disabled>{{ t("style.disabled") }}</button>
      </p>
      <FormField
        v-slot="{ bind }"
        :label="t('style.field')"
        :hint="t('style.hint')"
        :error="t('style.error')"
      >
        <input v-bind="bind" type="text" />
      </FormField>
      <p class="notice">{{ t("style.message") }}</p>
      <p class="row icons">
        <AppIcon v-for="icon in ICONS" :key="icon" :name="icon" />
      </p>
    </section>
    <ModalDialog v-model="isOpen" :title="t('style.dialog')">
      <p>{{ t("style.message") }}</p>
    </ModalDialog>
  </div>
</template>

<style scoped>
.colour {
  inline-size: 3rem;
  block-size: 3rem;
  border: 1px solid var(--edge);
  border-radius: var(--radius);
}

.sample {
  font-family: var(--display);
  font-weight: 700;
  line-height: 1.1;
}
</style>
