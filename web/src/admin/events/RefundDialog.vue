<script setup lang="ts">
/** Confirms the cancellation and refund of an event. Unlike a measure, this cannot be reversed. */
import { ref } from "vue";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import GroundField from "@/admin/components/GroundField.vue";
import ReasonsFields from "@/admin/components/ReasonsFields.vue";
import { refundEvent, type AdminEvent } from "@/admin/events/queries";
import { t } from "@/kit/language";
import type { Ground } from "@/moderation/labels";

const { event, caseId } = defineProps<{ event: AdminEvent; caseId: string }>();

const ground = ref<Ground>();
const reasons = ref({ facts: "", reference: "" });

async function send(reviewedEvent: AdminEvent): Promise<string> {
  await refundEvent(reviewedEvent, { reason: ground.value ?? "other", caseId, ...reasons.value });
  return t("admin.refund.started");
}
</script>

<template>
  <ActionDialog
    v-slot="{ errors }"
    :label="t(event.isCancellable ? 'admin.refund.cancel' : 'admin.refund.only')"
    :subject="event"
    :send="send"
    tone="danger"
  >
    <p class="strong">{{ event.title }}</p>
    <p class="notice bad">{{ t("admin.refund.warning") }}</p>
    <GroundField v-model="ground" :error="errors.ground" />
    <ReasonsFields
      v-model:facts="reasons.facts"
      v-model:reference="reasons.reference"
      :errors="errors"
    />
  </ActionDialog>
</template>
