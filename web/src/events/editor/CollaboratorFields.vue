<script setup lang="ts">
/** Selects the organizations that co-host an event. */
import { computed, ref, useTemplateRef } from "vue";
import { useOrganizations } from "@/events/editor/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { organizerId } from "@/teams/acting";
import UserAvatar from "@/users/UserAvatar.vue";
import UserName from "@/users/UserName.vue";

const { accepted = [] } = defineProps<{ accepted?: string[] }>();
const selectedIds = defineModel<string[]>({ required: true });

const name = ref("");
const input = useTemplateRef<HTMLInputElement>("input");
const { data, status } = useOrganizations(() => name.value.trim());
const candidates = computed(() =>
  (data.value?.data ?? []).filter(
    ({ id }) => id !== organizerId.value && !selectedIds.value.includes(id),
  ),
);

function add(id: string, organizationName: string): void {
  selectedIds.value = [...selectedIds.value, id];
  name.value = "";
  announce(t("editor.collaboratorAdded", { name: organizationName }));
  input.value?.focus();
}

function remove(id: string): void {
  selectedIds.value = selectedIds.value.filter((selectedId) => selectedId !== id);
  input.value?.focus();
}
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("editor.collaborators") }}</legend>
    <ul v-if="selectedIds.length" class="stack small chosen">
      <li v-for="id in selectedIds" :key="id" class="row small">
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
    <ul v-if="name.trim() && candidates.length" class="stack small found">
      <li v-for="organization in candidates" :key="organization.id">
        <button
          type="button"
          class="button"
          @click="add(organization.id, organization.profile.name)"
        >
          <UserAvatar :url="organization.profile.avatar" :size="28" />{{
            organization.profile.name
          }}
        </button>
      </li>
    </ul>
    <p v-else-if="name.trim() && status === 'success'" class="quiet small" role="status">
      {{ t("explore.noPeople") }}
    </p>
  </fieldset>
</template>
