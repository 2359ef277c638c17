<script setup lang="ts">
/** A list of events, including hidden ones. Events can be cancelled only from a case. */
import OpenCaseButton from "@/admin/cases/OpenCaseButton.vue";
import PagedList from "@/admin/components/PagedList.vue";
import { useEventSearch, type EventFilters } from "@/admin/events/queries";
import RefundDialog from "@/admin/events/RefundDialog.vue";
import { locale, t, tOr } from "@/kit/language";
import { parseUtc } from "@/kit/time";
import { measureLabel, moderationLabel } from "@/moderation/labels";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { filters, caseId = "" } = defineProps<{ filters: EventFilters; caseId?: string }>();

const list = useEventSearch(() => filters);

function formatStart(time: string, timeZone: string): string {
  return parseUtc(time).toLocaleString(locale.value, {
    dateStyle: "medium",
    timeStyle: "short",
    timeZone,
  });
}
</script>

<template>
  <PagedList v-slot="{ item }" :list="list" :item-key="({ eventId }) => eventId">
    <div>
      <p class="row">
        <span class="strong">{{ item.title || t("event.untitled") }}</span>
        <StatusBadge v-for="type in item.measures" :key="type" tone="bad">{{
          moderationLabel("measure", type)
        }}</StatusBadge>
        <StatusBadge v-for="type in item.creatorMeasures" :key="type" tone="bad">{{
          measureLabel({ type, scope: "owner" })
        }}</StatusBadge>
      </p>
      <p class="quiet small">
        {{ tOr(`admin.event.${item.status}`, item.status) }}
        <template v-if="item.startsAt">
          · {{ formatStart(item.startsAt, item.timeZone ?? "UTC") }}</template
        >
        · <code>{{ item.eventId }}</code>
      </p>
    </div>
    <div class="row apart small">
      <p class="row small">
        <RouterLink
          v-if="!item.isHidden"
          :to="{ name: 'event', params: { id: item.eventId } }"
          class="chip"
          >{{ t("workspace.viewEvent") }}</RouterLink
        >
        <RouterLink
          :to="{ name: 'adminSearch', query: { query: item.creatorId } }"
          aria-current-value="false"
          class="chip"
          >{{ item.creatorName || t("organization") }}</RouterLink
        >
        <RouterLink
          :to="{ name: 'adminSearch', query: { of: 'orders', query: item.eventId } }"
          aria-current-value="false"
          class="chip"
          >{{ t("admin.search.orders") }}</RouterLink
        >
      </p>
      <OpenCaseButton
        v-if="!caseId"
        target-type="event"
        :target-id="item.eventId"
        :name="item.title"
      />
      <RefundDialog v-else-if="item.status !== 'CANCELLED'" :event="item" :case-id="caseId" />
    </div>
  </PagedList>
</template>
