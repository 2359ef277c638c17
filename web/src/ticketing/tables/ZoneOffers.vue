<script setup lang="ts">
/** An event's table zones, each with a link to its checkout. */
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import OtherHolds from "@/ticketing/buying/OtherHolds.vue";
import { usePromotion } from "@/ticketing/buying/promotion";
import { heldItems } from "@/ticketing/buying/purchase";
import { partySizes } from "@/ticketing/tables/party";
import { describeZone } from "@/ticketing/tables/prices";
import { useZones } from "@/ticketing/tables/zones";

const { eventId, canBook } = defineProps<{ eventId: string; canBook: boolean }>();

const zones = useZones(() => eventId);
const promotion = usePromotion();
</script>

<template>
  <section class="stack small" :aria-label="t('tables.title')">
    <h3>{{ t("tables.title") }}</h3>
    <QueryResult v-slot="{ data }" :query="zones">
      <ul>
        <li v-for="zone in data" :key="zone.id" class="row apart">
          <div class="details">
            <p class="strong">{{ zone.name }}</p>
            <p class="quiet small">{{ describeZone(zone) }}</p>
          </div>
          <p v-if="!partySizes(zone, heldItems(eventId)).length" class="quiet strong">
            {{ t("tables.unavailable") }}
          </p>
          <RouterLink
            v-else-if="canBook"
            :to="{
              name: 'checkout',
              params: { id: eventId },
              query: { ...promotion, zone: zone.id },
            }"
            class="button"
          >
            {{ t("tables.book") }} <span class="unseen">{{ zone.name }}</span>
          </RouterLink>
        </li>
      </ul>
      <!-- A zone may be full only because this user holds its last table. -->
      <OtherHolds
        v-if="canBook && data.some((zone) => !zone.partySizes.length)"
        :event-id="eventId"
      />
    </QueryResult>
  </section>
</template>

<style scoped>
section {
  padding-block-start: var(--gap);
  border-block-start: 1px solid var(--line);
}

li {
  padding-block: var(--gap-small);
}

.details {
  flex: 1 1 8rem;
  overflow-wrap: anywhere;
}
</style>
