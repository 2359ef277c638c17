<script setup lang="ts">
/** Warns that the removal of a member pauses the endpoints that depend on the member. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { useWebhooks } from "@/workspace/integrations/webhooks/queries";

const { userId } = defineProps<{ userId: string }>();

const { data } = useWebhooks();
const hosts = computed(() =>
  (data.value?.items ?? [])
    .filter(({ editorId, secretCreatorId }) => [editorId, secretCreatorId].includes(userId))
    .map(({ url }) => new URL(url).host),
);
</script>

<template>
  <p v-if="hosts.length" class="notice" role="status">
    {{ t("webhooks.ofMember", { hosts: hosts.join(", ") }) }}
  </p>
</template>
