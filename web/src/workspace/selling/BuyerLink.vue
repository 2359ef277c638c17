<script setup lang="ts">
/** A link for buyers and its QR code, optionally with a promoter's tag or a promo code. */
import { computed } from "vue";
import { useEvent } from "@/events/queries";
import LinkField from "@/workspace/selling/LinkField.vue";
import { permanentUrl, shareUrl } from "@/workspace/selling/links";
import PosterCode from "@/workspace/selling/PosterCode.vue";
import { isStanding, type Scope } from "@/workspace/selling/scope";

const {
  scope,
  label,
  hint,
  promoterRef = "",
  code = "",
} = defineProps<{
  scope: Scope;
  label: string;
  hint: string;
  promoterRef?: string;
  code?: string;
}>();

const { data: event } = useEvent(() => (isStanding(scope) ? "" : scope));
const url = computed(() => {
  const promotion = { ref: promoterRef, code };
  if (isStanding(scope)) return permanentUrl(scope, promotion);
  return shareUrl(event.value ?? { eventId: scope }, promotion);
});
</script>

<template>
  <div class="stack">
    <LinkField :label="label" :hint="hint" :url="url" />
    <slot />
    <PosterCode :url="url" />
  </div>
</template>
