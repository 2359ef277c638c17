<script setup lang="ts">
/** Warns that a change to a member revokes the API keys that the member created. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { useApiKeys } from "@/workspace/integrations/keys/queries";

const { userId } = defineProps<{ userId: string }>();

const { data } = useApiKeys();
const names = computed(() =>
  (data.value?.keys ?? []).filter((key) => key.creatorId === userId).map((key) => key.name),
);
</script>

<template>
  <p v-if="names.length" class="notice" role="status">
    {{ t("apiKeys.ofMember", { names: names.join(", ") }) }}
  </p>
</template>
