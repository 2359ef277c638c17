<script setup lang="ts">
/** The deliveries of one webhook endpoint, with buttons to test it and to replay them. */
import { useMutation } from "@pinia/colada";
import { computed, ref } from "vue";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, tOr } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { usePolling } from "@/workspace/door/queries";
import {
  deliveriesKey,
  replay,
  replayFailed,
  sendTest,
  useDeliveries,
  type Delivery,
  type Webhook,
} from "@/workspace/integrations/webhooks/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";
import ChoiceLabel from "@/workspace/team/ChoiceLabel.vue";
import { errorText } from "@/workspace/team/queries";

const { webhook } = defineProps<{ webhook: Webhook }>();

const TONES = { succeeded: "good", failed: "bad", pending: "neutral" } as const;

const onlyFailed = ref(false);
const list = useDeliveries(webhook, () => onlyFailed.value);
const deliveries = computed(() => uniqueItems(list.data.value, ({ id }) => id));
usePolling(deliveriesKey(webhook));

const result = ref("");
const { mutate: queue } = useMutation({
  mutation: (send: (webhook: Webhook) => Promise<unknown>) => send(webhook),
  onMutate: () => void (result.value = ""),
  onSuccess: (_, send) => (result.value = queuedText(send === sendTest)),
  onError: (error) => (result.value = errorText(error)),
  onSettled: () => list.refetch(),
});

/** Returns that the result follows, or why the endpoint's deliveries wait. */
function queuedText(isTest: boolean): string {
  const { status } = webhook;
  const isSent = status === "active" || (isTest && ["paused", "failing"].includes(status));
  return t(isSent ? "webhooks.queued" : `webhooks.status.${status}`);
}

function outcome({ statusCode, error }: Delivery["attempts"][number]): string {
  return error ? t(`webhooks.error.${error}`) : `HTTP ${statusCode}`;
}
</script>

<template>
  <div class="stack small">
    <div class="row small">
      <button type="button" class="button" @click="queue(sendTest)">
        {{ t("webhooks.test") }}
      </button>
      <ChoiceLabel>
        <input v-model="onlyFailed" type="checkbox" />{{ t("webhooks.onlyFailed") }}
      </ChoiceLabel>
      <button
        v-if="onlyFailed && deliveries.length"
        type="button"
        class="button"
        @click="queue(replayFailed)"
      >
        {{ t("webhooks.replayFailed") }}
      </button>
    </div>
    <p class="small" role="status">{{ result }}</p>
    <QueryResult :query="list">
      <p v-if="!deliveries.length" class="quiet">{{ t("webhooks.noDeliveries") }}</p>
      <ul v-else :aria-label="t('webhooks.log')">
        <li v-for="delivery in deliveries" :key="delivery.id">
          <details>
            <summary>
              <StatusBadge :tone="TONES[delivery.status]">
                {{ t(`webhooks.delivery.${delivery.status}`) }}
              </StatusBadge>
              · {{ tOr(`webhooks.type.${delivery.event.type}`, delivery.event.type) }} ·
              <span class="quiet small">{{ formatDateTime(delivery.event.timestamp) }}</span>
            </summary>
            <div class="stack small">
              <div class="small">
                <p v-for="attempt in delivery.attempts" :key="attempt.sentAt">
                  {{ formatDateTime(attempt.sentAt) }} · {{ outcome(attempt) }}
                </p>
                <p v-if="delivery.nextAttemptAt && webhook.status === 'active'" class="quiet">
                  {{ t("webhooks.nextAttempt", { time: formatDateTime(delivery.nextAttemptAt) }) }}
                </p>
              </div>
              <pre class="small" dir="ltr">{{ JSON.stringify(delivery.event, null, 2) }}</pre>
              <p>
                <button
                  type="button"
                  class="button"
                  @click="queue(() => replay(webhook, delivery))"
                >
                  {{ t("webhooks.replay") }}
                </button>
              </p>
            </div>
          </details>
        </li>
      </ul>
      <LoadMoreButton :list="list" shrinks />
    </QueryResult>
  </div>
</template>

<style scoped>
ul {
  list-style: none;
}

li {
  border-block-start: 1px solid var(--line);
}

summary {
  padding-block: 0.65rem;
  cursor: pointer;
}

details[open] {
  padding-block-end: 0.75rem;
}

pre {
  margin: 0;
  white-space: pre-wrap;
}
</style>
