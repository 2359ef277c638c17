<script setup lang="ts">
/** Chooses the host of guests. An event without hosts shows no field. */
import { computed } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { usageText, useHosts } from "@/workspace/door/hosts";

const { eventId } = defineProps<{ eventId: string }>();
const name = defineModel<string>({ required: true });

const { data } = useHosts(eventId);
const hosts = computed(() => data.value?.items ?? []);
// An entry keeps a host who has been removed.
const initial = name.value;
const isRemoved = computed(() => initial && !hosts.value.some((host) => host.name === initial));
</script>

<template>
  <FormField v-if="hosts.length || initial" v-slot="{ bind }" :label="t('import.field.host')">
    <select v-model="name" v-bind="bind">
      <option value="">{{ t("hosts.none") }}</option>
      <option v-if="isRemoved" :value="initial">{{ initial }}</option>
      <option v-for="host in hosts" :key="host.id" :value="host.name">
        {{ host.name }} ({{ usageText(host) }})
      </option>
    </select>
  </FormField>
</template>
