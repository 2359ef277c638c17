<script setup lang="ts">
/** A promo code with its uses and actions. */
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import type { TicketType } from "@/ticketing/types";
import { describeRules, describeUsage } from "@/workspace/selling/codes/describe";
import { toggledBody } from "@/workspace/selling/codes/draft";
import { updateCode } from "@/workspace/selling/codes/requests";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import { useChange, type PromoCode } from "@/workspace/selling/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";
import type { Scope } from "@/workspace/selling/scope";

const { scope, timeZone, types, code } = defineProps<{
  scope: Scope;
  timeZone: string;
  types: TicketType[];
  code: PromoCode;
}>();
const emit = defineEmits<{ share: []; edit: []; remove: [] }>();

const change = useChange();
const isSuspended = useIsOrganizerSuspended();

function toggle(click: MouseEvent): void {
  // The second click of a double click must not undo the first.
  if (click.detail > 1) return;
  const confirmation = t(code.isDisabled ? "codes.enabled" : "codes.disabled", { code: code.code });
  void change(() => updateCode(scope, code.id, toggledBody(code)), confirmation);
}
</script>

<template>
  <li class="row apart">
    <div class="details">
      <p class="row">
        <span class="strong" translate="no">{{ code.code }}</span>
        <StatusBadge :tone="code.status === 'active' ? 'good' : 'neutral'">
          {{ t(`codes.status.${code.status}`) }}
        </StatusBadge>
      </p>
      <p class="quiet small">{{ describeRules(code, types, timeZone) }}</p>
      <p class="small">{{ describeUsage(code) }}</p>
    </div>
    <div v-if="!isSuspended" class="actions row small">
      <button type="button" class="button plain" @click="emit('share')">
        {{ t("event.share") }} <span class="unseen">{{ code.code }}</span>
      </button>
      <button type="button" class="button plain" @click="emit('edit')">
        {{ t("edit") }} <span class="unseen">{{ code.code }}</span>
      </button>
      <button type="button" class="button plain" @click="toggle">
        {{ t(code.isDisabled ? "codes.enable" : "codes.disable") }}
        <span class="unseen">{{ code.code }}</span>
      </button>
      <ConfirmButton
        v-if="!code.uses"
        :label="t('codes.delete')"
        :subject="code.code"
        :warning="t('codes.deleteWarning')"
        @confirm="emit('remove')"
      />
    </div>
  </li>
</template>

<style scoped>
li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.details {
  flex: 1 1 16rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}

/* Align the text of the borderless buttons with the text above them. */
.actions {
  gap: 0;
  margin-inline: -0.65rem;
}
</style>
