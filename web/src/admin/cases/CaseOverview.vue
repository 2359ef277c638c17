<script setup lang="ts">
/** A case's status, target and owner, and the measures in force. */
import { computed } from "vue";
import CaseStatus from "@/admin/cases/CaseStatus.vue";
import { accountName, type ModerationCase } from "@/admin/cases/queries";
import AccountLinks from "@/admin/components/AccountLinks.vue";
import FactList from "@/admin/components/FactList.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { measureLabel, moderationLabel, targetKind } from "@/moderation/labels";

const { moderationCase } = defineProps<{ moderationCase: ModerationCase }>();

const publicPage = computed(() => {
  const { targetType, targetId, measures } = moderationCase;
  const isHidden = measures.some(({ type }) => type === "hide" || type === "suspend");
  if (isHidden || targetType === "message") return undefined;
  // A review's target ID starts with the ID of its event.
  const [id] = targetId.split(":");
  if (targetKind(moderationCase) === "artist") return { name: "artist", params: { id } };
  return { name: targetType === "profile" ? "user" : "event", params: { id } };
});
</script>

<template>
  <div class="panel stack">
    <p class="row apart">
      <CaseStatus :status="moderationCase.status" />
      <RouterLink v-if="publicPage" :to="publicPage">{{ t("admin.case.publicPage") }}</RouterLink>
    </p>
    <FactList
      :facts="[
        ['admin.case.content', moderationLabel('target', targetKind(moderationCase))],
        ['admin.case.opened', formatDateTime(moderationCase.createdAt)],
        ['admin.case.inForce', moderationCase.measures.map(measureLabel).join(', ')],
        ['admin.case.owner', accountName(moderationCase.owner)],
        ['admin.case.successors', moderationCase.successors.map(accountName).join(', ')],
      ]"
    />
    <AccountLinks :id="moderationCase.owner.id" :role="moderationCase.owner.role" />
  </div>
</template>
