<script setup lang="ts">
/** The check-in result, shown with a colour, an icon and large text. */
import { computed, watch } from "vue";
import { ApiError } from "@/api/errors";
import AppIcon, { type Icon } from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { formatRelativeTime, formatDateTime } from "@/kit/time";
import { announce } from "@/kit/toasts";
import { verdict, type Admission } from "@/ticketing/check-in/admission";
import { typeName } from "@/ticketing/offers";

const {
  admission = undefined,
  error,
  isChecking,
} = defineProps<{ admission?: Admission; error: Error | null; isChecking: boolean }>();

const ICONS: Record<string, Icon> = { admitted: "check", again: "alert", refused: "cross" };
const VIBRATIONS: Record<string, number[]> = {
  admitted: [80],
  again: [80, 80, 80],
  refused: [500],
};

/** Why the code identifies no ticket of this organizer's events. */
const rejection = computed(() => {
  if (!(error instanceof ApiError)) return undefined;
  if (error.code === "unknown-short-code" || error.code === "unreadable-code") return error.code;
  if (error.field === "eventId") return "no-event";
  if (error.status !== 403) return undefined;
  return error.code === "forged" ? "forged" : "foreign";
});
const kind = computed(() => {
  if (admission) return verdict(admission);
  return rejection.value ? "refused" : "unknown";
});
const icon = computed(() => ICONS[kind.value] ?? (error ? "question" : undefined));
const title = computed(() => {
  if (isChecking) return t("ticketing.checking");
  if (!admission && !error) return t("ticketing.ready");
  return t(`ticketing.verdict.${kind.value}`);
});
const reason = computed(() => {
  if (rejection.value) return t(`ticketing.rejection.${rejection.value}`);
  if (error) return t("ticketing.checkInFailed");
  if (kind.value === "again") return t("ticketing.repeatScanHint");
  if (!admission?.rejectionReason) return "";
  return t(`ticketing.rejection.${admission.rejectionReason}`, {
    title: admission.event.title ?? "",
  });
});
const warning = computed(() => {
  const age = admission?.admitted && admission.event.minimumAge;
  const barred = [t("barred.warning"), admission?.admitted && t("barred.verdictHint")];
  if (admission?.isBarred) return barred.filter(Boolean).join(" · ");
  return age ? t("door.checkId", { age }) : "";
});
const checkedInAt = computed(() =>
  admission?.rejectionReason && admission.usedAt
    ? t("ticketing.firstScan", {
        moment: formatDateTime(admission.usedAt),
        ago: formatRelativeTime(admission.usedAt),
      })
    : "",
);

watch([() => admission, () => error, () => isChecking], () => {
  if (isChecking || (!admission && !error)) return;
  announce(
    [title.value, admission?.attendeeName, warning.value, reason.value].filter(Boolean).join(". "),
  );
  // Browsers allow vibration only after a user interaction.
  if (navigator.userActivation?.hasBeenActive) navigator.vibrate?.(VIBRATIONS[kind.value] ?? []);
});
</script>

<template>
  <section
    :class="['verdict', 'stack', 'small', kind, { barred: admission?.isBarred }]"
    :aria-busy="isChecking"
  >
    <AppIcon v-if="icon" :name="icon" class="sign" />
    <h2>{{ title }}</h2>
    <template v-if="admission">
      <p v-if="admission.attendeeName" class="name">{{ admission.attendeeName }}</p>
      <p v-if="admission.type" class="type">{{ typeName(admission.type) }}</p>
    </template>
    <p v-if="warning" class="type strong">{{ warning }}</p>
    <p v-if="reason" class="strong">{{ reason }}</p>
    <p v-if="checkedInAt">{{ checkedInAt }}</p>
  </section>
</template>

<style scoped>
.verdict {
  min-block-size: 45dvh;
  padding: 1.25rem;
  border-radius: var(--radius-large);
  background: var(--raised);
  align-content: center;
  justify-items: center;
  text-align: center;
  overflow-wrap: anywhere;
}

.admitted {
  background: var(--good);
  color: var(--ground);
}

.again,
.admitted.barred {
  background: var(--warn);
  color: var(--ground);
}

.refused {
  background: var(--bad);
  color: var(--ground);
}

.sign {
  inline-size: 6rem;
  block-size: 6rem;
}

h2 {
  font-size: var(--step-4);
}

.name {
  font: 700 var(--step-3) / 1.1 var(--display);
}

.type {
  font-size: var(--step-2);
}
</style>
