<script setup lang="ts">
/** Organizations that work on an event together. */
import { computed, ref, useTemplateRef } from "vue";
import { useOrganizations } from "@/events/editor/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/messages";
import UserAvatar from "@/users/UserAvatar.vue";
import UserName from "@/users/UserName.vue";
import { userId } from "@/users/session";

const { accepted = [] } = defineProps<{ accepted?: string[] }>();
const chosen = defineModel<string[]>({ required: true });

const name = ref("");
const input = useTemplateRef<HTMLInputElement>("input");
const { data, status } = useOrganizations(() => name.value.trim());
const found = computed(() =>
  (data.value?.data ?? []).filter(({ id }) => id !== userId.value && !chosen.value.includes(id)),
);

function add(id: string, added: string): void {
  chosen.value = [...chosen.value, id];
  name.value = "";
  announce(t("editor.collaboratorAdded", { name: added }));
  input.value?.focus();
}

function remove(id: string): void {
  chosen.value = chosen.value.filter((one) => one !== id);
  input.value?.focus();
}
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("editor.collaborators") }}</legend>
    <ul v-if="chosen.length" class="stack small chosen">
      <li v-for="id in chosen" :key="id" class="row small">
        <UserName :id="id" />
        <span v-if="!accepted.includes(id)" class="quiet small">{{
          t("invitations.pending")
        }}</span>
        <button
          type="button"
          class="button plain"
          :aria-label="t('editor.collaboratorRemove')"
          @click="remove(id)"
        >
          <AppIcon name="cross" />
        </button>
      </li>
    </ul>
    <FormField
      v-slot="{ bind }"
      :label="t('editor.collaboratorFind')"
      :hint="t('editor.collaboratorHint')"
    >
      <input v-bind="bind" ref="input" v-model="name" type="search" autocomplete="off" />
    </FormField>
    <ul v-if="name.trim() && found.length" class="stack small found">
      <li v-for="one in found" :key="one.id">
        <button type="button" class="button" @click="add(one.id, one.profile.name)">
          <UserAvatar :url="one.profile.avatar" :size="28" />{{ one.profile.name }}
        </button>
      </li>
    </ul>
    <p v-else-if="name.trim() && status === 'success'" class="quiet small" role="status">
      {{ t("explore.nobody") }}
    </p>
  </fieldset>
</template>
