<script setup lang="ts">
/** Opens a case without a report, and navigates to it. */
import { useRouter } from "vue-router";
import { openCase } from "@/admin/cases/queries";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import { t } from "@/kit/language";
import type { TargetType } from "@/moderation/labels";

const { targetType, targetId, name } = defineProps<{
  targetType: TargetType;
  targetId: string;
  name: string;
}>();

const router = useRouter();

async function send(): Promise<string> {
  const { id } = await openCase(targetType, targetId);
  await router.push({ name: "adminCase", params: { id } });
  return t("admin.case.openDone");
}
</script>

<template>
  <ActionDialog :label="t('admin.case.open')" :subject="targetId" :send="send">
    <p class="strong">{{ name }}</p>
    <p>{{ t("admin.case.openHint") }}</p>
  </ActionDialog>
</template>
