<script setup lang="ts">
/** The check-in page. Checks in the ticket from the URL, if any, and then each scanned ticket. */
import { computed, onMounted, ref, watch } from "vue";
import { useRoute } from "vue-router";
import { ApiError } from "@/api/errors";
import { enqueue } from "@/api/queue";
import { useEvent } from "@/events/queries";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";
import { can, organizerId } from "@/teams/acting";
import { useCheckIn, useUndoCheckIn, verdict } from "@/ticketing/check-in/admission";
import { rememberCheckInEvent, defaultCheckInEvent } from "@/ticketing/check-in/checkInEvent";
import CheckInResult from "@/ticketing/check-in/CheckInResult.vue";
import CodeScanner from "@/ticketing/check-in/CodeScanner.vue";
import { parseEntry, parseTicketCode, type Code } from "@/ticketing/check-in/ticketCode";
import { useWakeLock } from "@/ticketing/wakeLock";

const route = useRoute();
/** The event being checked in. If it cannot be determined, the first ticket's event is used. */
const eventId = ref(route.query.event ? String(route.query.event) : undefined);
const { data: event } = useEvent(() => eventId.value ?? "");
const code = ref<Code | null>(parseTicketCode(String(route.params.id)));
const { mutateAsync, data, error, isLoading, reset } = useCheckIn();
const undoCheckIn = useUndoCheckIn();
const mayRetry = computed(
  () =>
    error.value && !(error.value instanceof ApiError && [400, 403].includes(error.value.status)),
);
const canSwitchEvent = computed(
  () =>
    data.value?.rejectionReason === "other-event" &&
    (!eventId.value || data.value.event.creatorId === organizerId.value),
);

/** Results that were replaced before staff could read them, because another code was queued. */
const earlierResults = ref<string[]>([]);
const queuedScans = new Set<string | undefined>();

/** Queues a check-in, because codes can be scanned faster than a slow network responds. */
async function enqueueCheckIn(next: Code | null): Promise<void> {
  // The old and the new code of a reissued ticket need separate results.
  const scan = next?.text ?? next?.ticketId;
  if (queuedScans.has(scan)) return;
  if (!queuedScans.size) earlierResults.value = [];
  queuedScans.add(scan);
  await enqueue("door", async () => {
    await checkIn(next);
    queuedScans.delete(scan);
    if (next && queuedScans.size) earlierResults.value.push(describeResult(next));
  });
}

async function checkIn(next: Code | null): Promise<void> {
  code.value = next;
  reset();
  if (!next) return;
  eventId.value ??= await defaultCheckInEvent();
  const admission = await mutateAsync({ code: next, eventId: eventId.value }).catch(
    () => undefined,
  );
  if (admission?.rejectionReason !== "other-event") eventId.value ??= admission?.event.id;
}

function describeResult({ ticketId }: Code): string {
  const kind = data.value ? verdict(data.value) : mayRetry.value ? "unknown" : "refused";
  return `${data.value?.attendeeName || ticketId}: ${t(`ticketing.verdict.${kind}`)}`;
}

function undo(ticketId: string): void {
  undoCheckIn.mutateAsync(ticketId).then(
    // The next attendee's result may already be on the screen.
    () => (data.value?.ticketId === ticketId ? enqueueCheckIn(null) : undefined),
    () => undefined,
  );
}

function switchEvent(): void {
  eventId.value = data.value?.event.id;
  void enqueueCheckIn(code.value);
}

useWakeLock(() => true);
watch(eventId, (id) => id && rememberCheckInEvent(id), { immediate: true });
onMounted(() => code.value && enqueueCheckIn(code.value));
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('ticketing.checkInTitle')" unseen />
    <p v-if="event" class="strong">{{ event.title }} · {{ formatDay(event) }}</p>
    <p v-if="event?.minimumAge" class="strong">
      {{ t("door.minimumAge", { age: event.minimumAge }) }}
    </p>
    <CheckInResult :admission="data" :error="error" :is-checking="isLoading" />
    <p v-for="result in earlierResults" :key="result" class="notice strong">
      {{ t("ticketing.previousScan", { verdict: result }) }}
    </p>
    <p v-if="mayRetry && code">
      <button type="button" class="button" @click="enqueueCheckIn(code)">{{ t("retry") }}</button>
    </p>
    <p v-if="canSwitchEvent">
      <button type="button" class="button" @click="switchEvent">
        {{ t("ticketing.switchEvent", { title: data?.event.title ?? "" }) }}
      </button>
    </p>
    <CodeScanner
      :has-event="Boolean(eventId)"
      @read="enqueueCheckIn(parseEntry($event, Boolean(eventId)))"
    />
    <p v-if="data?.admitted && can('manage-door')">
      <button type="button" class="button" @click="undo(data.ticketId)">
        {{ t("ticketing.undoCheckIn") }}
      </button>
    </p>
  </div>
</template>
