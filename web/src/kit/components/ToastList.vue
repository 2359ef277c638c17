<script setup lang="ts">
/** Shows toasts above all other content, including modal dialogs. */
import { nextTick, useTemplateRef, watch } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { dismissToast, toasts } from "@/kit/toasts";

const list = useTemplateRef("list");

watch(toasts, async ({ length: count }) => {
  await nextTick();
  // Before Safari 17, the list is an ordinary fixed element.
  if (!list.value?.showPopover) return;
  // Reopen the popover to raise it above any dialog that has opened since.
  if (list.value.matches(":popover-open")) list.value.hidePopover();
  if (count) list.value.showPopover();
});
</script>

<template>
  <aside :aria-label="t('toasts')">
    <ul ref="list" class="messages" popover="manual">
      <li v-for="toast in toasts" :key="toast.id" :class="['notice', toast.kind]">
        {{ toast.text }}
        <button
          type="button"
          class="button plain"
          :aria-label="t('close')"
          @click="dismissToast(toast.id)"
        >
          <AppIcon name="cross" />
        </button>
      </li>
    </ul>
  </aside>
</template>

<style scoped>
aside {
  z-index: 10;
  position: absolute;
}

.messages {
  position: fixed;
  inset-block: auto calc(var(--bar) + 1rem);
  inset-inline: auto 1rem;
  inline-size: min(26rem, calc(100vw - 2rem));
  margin: 0;
  padding: 0;
  border: 0;
  background: transparent;
  color: inherit;
}

/* On phones, the bottom of the screen holds the main action of most pages. */
@media (width < 48rem) {
  .messages {
    inset-block: var(--header) auto;
  }
}

li {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: var(--gap-small);
  margin-block-start: var(--gap-small);
  box-shadow: var(--shadow);
}
</style>
