<script setup lang="ts">
/** Handles keyboard shortcuts, and shows the dialog that lists them and can disable them. */
import { computed, nextTick, onScopeDispose } from "vue";
import { useRouter } from "vue-router";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import {
  shortcutsEnabled,
  isGlobalKeyPress,
  isShortcutListOpen,
  shortcutsOf,
} from "@/site/shortcuts";
import { session } from "@/users/session";

const router = useRouter();
const shortcuts = computed(() => shortcutsOf(session.value?.role));

async function focusSearch(): Promise<void> {
  const field = () => document.querySelector<HTMLElement>("main [type=search]");
  if (!field()) await router.push({ name: "explore" });
  await nextTick();
  field()?.focus();
}

function onKeydown(event: KeyboardEvent): void {
  const pressed = shortcuts.value.find(({ key }) => key === event.key);
  if (!shortcutsEnabled.value || !pressed || !isGlobalKeyPress(event)) return;
  event.preventDefault();
  if (pressed.page) void router.push({ name: pressed.page });
  else if (pressed.key === "/") void focusSearch();
  else isShortcutListOpen.value = true;
}

document.addEventListener("keydown", onKeydown);
onScopeDispose(() => document.removeEventListener("keydown", onKeydown));
</script>

<template>
  <ModalDialog v-model="isShortcutListOpen" :title="t('shortcuts.title')">
    <dl>
      <div v-for="shortcut in shortcuts" :key="shortcut.key" class="row apart">
        <dt>{{ t(shortcut.label) }}</dt>
        <dd>
          <kbd>{{ shortcut.key }}</kbd>
        </dd>
      </div>
    </dl>
    <label class="row small">
      <input v-model="shortcutsEnabled" type="checkbox" />
      {{ t("shortcuts.on") }}
    </label>
  </ModalDialog>
</template>

<style scoped>
dl,
dd {
  margin: 0;
}

.apart {
  min-block-size: 2.75rem;
  border-block-end: 1px solid var(--line);
}

kbd {
  padding: 0.15rem 0.6rem;
  border: 1px solid var(--line);
  border-radius: 0.4rem;
  font:
    650 1rem/1.5 ui-monospace,
    monospace;
}

label {
  min-block-size: 2.75rem;
}
</style>
