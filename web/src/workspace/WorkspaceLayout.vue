<script setup lang="ts">
/** The frame of a workspace page. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import SuspensionNotice from "@/moderation/SuspensionNotice.vue";
import { mayOpen } from "@/teams/access";
import { acting } from "@/teams/acting";
import { session } from "@/users/session";
import { usePaymentSettings } from "@/workspace/payouts/queries";
import SectionLayout from "@/workspace/SectionLayout.vue";
import { SECTIONS } from "@/workspace/sections";

const { title } = defineProps<{ title: string }>();

const isSuspended = useIsOrganizerSuspended();
const { data: settings } = usePaymentSettings();
// Most installations take payments, so assume so while loading. The tabs then do not shift.
const sections = computed(() =>
  SECTIONS.filter(
    ({ routes, needsPayments }) =>
      mayOpen(routes[0]) && (!needsPayments || settings.value?.payoutMode !== "none"),
  ),
);
</script>

<template>
  <SectionLayout
    :title="title"
    :label="t('workspace.title')"
    :caption="acting?.name ?? session?.profile.name ?? ''"
    :sections="sections"
  >
    <template v-if="$slots.actions" #actions><slot name="actions" /></template>
    <SuspensionNotice v-if="isSuspended" />
    <slot />
  </SectionLayout>
</template>
