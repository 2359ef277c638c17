<script setup lang="ts">
/** A campaign's email, in a frame that runs no scripts and is as high as its content. */
import { onUnmounted, ref } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { applyStyles, deferStyles } from "@/workspace/campaigns/preview";
import { usePreview, type Campaign } from "@/workspace/campaigns/queries";

const { campaign } = defineProps<{ campaign: Campaign }>();

const query = usePreview(() => campaign);
const height = ref(0);
let email: Document | null = null;

function fit(): void {
  height.value = email?.body.offsetHeight ?? 0;
}

function show({ target }: Event): void {
  email = (target as HTMLIFrameElement).contentDocument;
  if (email) applyStyles(email);
  fit();
}

addEventListener("resize", fit);
onUnmounted(() => removeEventListener("resize", fit));
</script>

<template>
  <QueryResult v-slot="{ data }" :query>
    <iframe
      :title="t('campaigns.preview')"
      sandbox="allow-same-origin"
      :srcdoc="deferStyles(data.html)"
      :height="height || undefined"
      @load="show"
    />
  </QueryResult>
</template>

<style scoped>
iframe {
  box-sizing: content-box;
  inline-size: calc(100% - 2px);
  max-inline-size: 40rem;
  border: 1px solid var(--line);
  border-radius: var(--radius);
}
</style>
