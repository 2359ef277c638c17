<script setup lang="ts">
/** The tickets that other platforms sold for an event: their import and their cancellation. */
import { useMutation, useQuery } from "@pinia/colada";
import { ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { errorText } from "@/workspace/door/errors";
import EventImport from "@/workspace/door/EventImport.vue";
import { doorKey, eventParams, useRefresh } from "@/workspace/door/queries";

const { eventId, timeZone } = defineProps<{ eventId: string; timeZone: string }>();

const PATH = "/events/{event_id}/outside-tickets";
const params = eventParams(eventId);
const query = useQuery({
  key: doorKey(eventId, "outside-tickets"),
  query: async () => (await body(ticketing.GET(`${PATH}/sources`, { params }))).items,
  staleTime: 0,
});
const isImporting = ref(false);
const isCancelling = ref(false);
/** The source whose tickets the dialog cancels. Without one, it asks for a code. */
const source = ref<string>();
const code = ref("");
const isSuspended = useIsOrganizerSuspended();
useFocusFallback(useTemplateRef("section"));

async function cancelSource(name: string): Promise<number> {
  const options = { params, body: { source: name } };
  const { cancelled, hasMore } = await body(
    ticketing.POST(`${PATH}/source-cancellations`, options),
  );
  return cancelled + (hasMore ? await cancelSource(name) : 0);
}

const { mutate, error, isLoading, reset } = useMutation({
  mutation: async () => {
    if (source.value) return cancelSource(source.value);
    const options = { params, body: { code: code.value } };
    return (await body(ticketing.POST(`${PATH}/cancellations`, options))).cancelled;
  },
  onSuccess: (count) => {
    isCancelling.value = false;
    showToast(t("outside.cancelled", { count }));
  },
  onSettled: useRefresh(),
});

function openCancellation(name?: string): void {
  source.value = name;
  code.value = "";
  reset();
  isCancelling.value = true;
}

function failureText(failure: Error): string {
  const isUnknown = failure instanceof ApiError && failure.field === "code";
  return isUnknown ? t("outside.unknownCode") : errorText(failure);
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('door.tab.outside-tickets')">
    <p class="quiet prose">{{ t("outside.hint") }}</p>
    <QueryResult v-slot="{ data }" :query>
      <p class="row">
        <button
          type="button"
          class="button main"
          :disabled="isSuspended"
          @click="isImporting = true"
        >
          {{ t("outside.import") }}
        </button>
        <button
          v-if="data.length"
          type="button"
          class="button"
          :disabled="isSuspended"
          @click="openCancellation()"
        >
          {{ t("outside.cancelOne") }}
        </button>
      </p>
      <ul>
        <li v-for="item in data" :key="item.source" class="row apart">
          <div class="details">
            <p class="strong">
              <bdi>{{ item.source }}</bdi>
            </p>
            <p class="quiet small">
              {{ t("guests.arrived", { arrived: item.arrived, total: item.valid }) }}
              <template v-if="item.cancelled">
                · {{ t("outside.cancelled", { count: item.cancelled }) }}
              </template>
            </p>
          </div>
          <button
            v-if="item.arrived < item.valid"
            type="button"
            class="button plain"
            :disabled="isSuspended"
            @click="openCancellation(item.source)"
          >
            {{ t("outside.cancelAll") }} <span class="unseen">{{ item.source }}</span>
          </button>
        </li>
      </ul>
    </QueryResult>
    <ModalDialog v-model="isImporting" :title="t('outside.import')">
      <EventImport
        kind="tickets"
        :event-id
        :time-zone
        :sources="query.data.value?.map((item) => item.source)"
      />
    </ModalDialog>
    <ModalDialog v-model="isCancelling" :title="source ?? t('outside.cancelOne')">
      <form class="stack" @submit.prevent="isLoading || mutate()">
        <FormField v-if="!source" v-slot="{ bind }" :label="t('import.field.code')">
          <input v-model.trim="code" v-bind="bind" maxlength="500" required autocomplete="off" />
        </FormField>
        <p>{{ t("outside.cancelHint") }}</p>
        <p v-if="error" class="notice bad" role="alert">{{ failureText(error) }}</p>
        <p>
          <button class="button danger" :aria-disabled="isLoading">
            {{ t(source ? "outside.cancelAll" : "outside.cancelOne") }}
          </button>
        </p>
      </form>
    </ModalDialog>
  </section>
</template>

<style scoped>
li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.details {
  flex: 1 1 8rem;
  overflow-wrap: anywhere;
}
</style>
