<script setup lang="ts">
/** The frame of an admin page. */
import { canOpen } from "@/admin/access";
import { t } from "@/kit/language";
import SectionLayout from "@/workspace/SectionLayout.vue";
import type { Section } from "@/workspace/sections";

const { title } = defineProps<{ title: string }>();

const SECTIONS: Section[] = [
  { routes: ["adminCases", "adminCase"], icon: "alert", label: "admin.cases.title" },
  { routes: ["adminSearch", "adminOrder", "adminAccess"], icon: "search", label: "search" },
  { routes: ["adminVerifications"], icon: "check", label: "admin.verifications.title" },
  { routes: ["adminPayouts"], icon: "bank", label: "payouts.title" },
  { routes: ["adminSenders"], icon: "chat", label: "admin.senders.title" },
  { routes: ["adminHealth", "adminDeadLetters"], icon: "chart", label: "admin.health.title" },
  { routes: ["adminAuditLog"], icon: "list", label: "audit.title" },
];
</script>

<template>
  <SectionLayout
    :title="title"
    :label="t('admin.title')"
    :caption="t('admin.title')"
    :sections="SECTIONS.filter(({ routes }) => canOpen(routes[0]))"
  >
    <template v-if="$slots.actions" #actions><slot name="actions" /></template>
    <div class="content stack large"><slot /></div>
  </SectionLayout>
</template>

<style scoped>
/* IDs, email addresses and reported texts can be wider than a phone screen. */
.content {
  overflow-wrap: anywhere;
}
</style>
