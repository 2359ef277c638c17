<script setup lang="ts">
/** The door: whether somebody is let in with the ticket of this address, and then the next ones. */
import { computed, onMounted, ref, watch } from "vue";
import { useRoute } from "vue-router";
import { Failure } from "@/api/failure";
import { queued } from "@/api/queue";
import { useEvent } from "@/events/queries";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { day } from "@/kit/time";
import { read, useAdmission, useUndoCheckIn, verdict, type Code } from "@/ticketing/door/admission";
import CodeScanner from "@/ticketing/door/CodeScanner.vue";
import { keepDoor, usualDoor } from "@/ticketing/door/doorEvent";
import DoorVerdict from "@/ticketing/door/DoorVerdict.vue";
import { useWakeLock } from "@/ticketing/wakeLock";
import { userId } from "@/users/session";

const route = useRoute();
/** At whose door this is; the first ticket tells, where nothing else does. */
const eventId = ref(route.query.event ? String(route.query.event) : undefined);
const { data: night } = useEvent(() => eventId.value ?? "");
const code = ref<Code | null>(read(route.fullPath));
const { mutateAsync, data, error, isLoading, reset } = useAdmission();
const undoing = useUndoCheckIn();
const mayRetry = computed(
  () => error.value && !(error.value instanceof Failure && error.value.status === 403),
);
const isOwnOther = computed(
  () =>
    data.value?.refusal === "other-event" &&
    (!eventId.value || data.value.event.creatorId === userId.value),
);

/** Verdicts that were replaced at once, since the next code was waiting. */
const passed = ref<string[]>([]);
const waiting = new Set<string | undefined>();

/** Checks a code after those before it: a scanner is faster than a bad line. */
async function admit(next: Code | null): Promise<void> {
  if (waiting.has(next?.ticketId)) return;
  if (!waiting.size) passed.value = [];
  waiting.add(next?.ticketId);
  await queued("door", async () => {
    await check(next);
    waiting.delete(next?.ticketId);
    if (next && waiting.size) passed.value.push(outcome(next));
  });
}

async function check(next: Code | null): Promise<void> {
  code.value = next;
  reset();
  if (!next) return;
  eventId.value ??= await usualDoor();
  const found = await mutateAsync({ code: next, eventId: eventId.value }).catch(() => undefined);
  if (found?.refusal !== "other-event") eventId.value ??= found?.event.id;
}

function outcome({ ticketId }: Code): string {
  const kind = data.value ? verdict(data.value) : mayRetry.value ? "unknown" : "refused";
  return `${data.value?.attendeeName ?? ticketId}: ${t(`ticketing.verdict.${kind}`)}`;
}

function undo({ ticketId }: Code): void {
  undoing.mutateAsync(ticketId).then(
    // The next guest's verdict may already be on the screen.
    () => (code.value?.ticketId === ticketId ? admit(null) : undefined),
    () => undefined,
  );
}

function changeDoor(): void {
  eventId.value = data.value?.event.id;
  void admit(code.value);
}

useWakeLock(() => true);
watch(eventId, (id) => id && keepDoor(id), { immediate: true });
onMounted(() => code.value && admit(code.value));
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('ticketing.door')" unseen />
    <p v-if="night" class="strong">{{ night.title }} · {{ day(night) }}</p>
    <DoorVerdict :admission="data" :error="error" :is-checking="isLoading" />
    <p v-for="one in passed" :key="one" class="notice strong">
      {{ t("ticketing.justBefore", { verdict: one }) }}
    </p>
    <p v-if="mayRetry && code">
      <button type="button" class="button" @click="admit(code)">{{ t("retry") }}</button>
    </p>
    <p v-if="isOwnOther">
      <button type="button" class="button" @click="changeDoor">
        {{ t("ticketing.changeDoor", { title: data?.event.title ?? "" }) }}
      </button>
    </p>
    <CodeScanner @read="admit(read($event))" />
    <p v-if="data?.admitted && code">
      <button type="button" class="button" @click="undo(code)">
        {{ t("ticketing.undoCheckIn") }}
      </button>
    </p>
  </div>
</template>
