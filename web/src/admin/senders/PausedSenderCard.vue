<script setup lang="ts">
/** A paused organization, the numbers that paused it, and the action that lifts the pause. */
import AccountLinks from "@/admin/components/AccountLinks.vue";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import FactList from "@/admin/components/FactList.vue";
import { body, notifications } from "@/api/client";
import type { components } from "@/api/types/notifications";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { useUser } from "@/users/queries";
import { formatCount } from "@/workspace/reports/numbers";

const COUNTS = ["sent", "bounces", "complaints"] as const;

const { sender } = defineProps<{ sender: components["schemas"]["PausedSender"] }>();

const { data: user } = useUser(() => sender.organizationId);

async function resume(organizationId: string): Promise<string> {
  const params = { path: { organization_id: organizationId } };
  await body(notifications.POST("/admin/paused-senders/{organization_id}/resumption", { params }));
  return t("moderation.action.sender.resume");
}
</script>

<template>
  <div>
    <p class="strong">{{ user?.profile.name ?? sender.organizationId }}</p>
    <p class="quiet small">
      {{ formatDateTime(sender.pausedAt) }} · {{ t(`campaigns.count.${sender.reason}`) }}
    </p>
  </div>
  <FactList :facts="COUNTS.map((name) => [`campaigns.count.${name}`, formatCount(sender[name])])" />
  <div class="row apart">
    <AccountLinks :id="sender.organizationId" />
    <ActionDialog
      :label="t('admin.senders.resume')"
      :subject="sender.organizationId"
      :send="resume"
    >
      <p>{{ t("admin.senders.resumeHint") }}</p>
    </ActionDialog>
  </div>
</template>
