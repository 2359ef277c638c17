<script setup lang="ts">
/** An event's link for buyers and its QR code, optionally with a promoter's tag or a promo code. */
import { computed } from "vue";
import { useEvent } from "@/events/queries";
import LinkField from "@/workspace/selling/LinkField.vue";
import { shareUrl } from "@/workspace/selling/links";
import PosterCode from "@/workspace/selling/PosterCode.vue";

const {
  eventId,
  label,
  hint,
  promoterRef = "",
  code = "",
} = defineProps<{
  eventId: string;
  label: string;
  hint: string;
  promoterRef?: string;
  code?: string;
}>();

const { data: event } = useEvent(() => eventId);
const url = computed(() => shareUrl(event.value ?? { eventId }, { ref: promoterRef, code }));
</script>

<template>
  <div class="stack">
    <LinkField :label="label" :hint="hint" :url="url" />
    <slot />
    <PosterCode :url="url" />
  </div>
</template>
