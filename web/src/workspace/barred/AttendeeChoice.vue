<script setup lang="ts">
/** Finds a ticket by name. Organizers do not see the addresses of their buyers. */
import { computed, ref, useId } from "vue";
import { useDebounced } from "@/api/debounce";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { typeName } from "@/ticketing/offers";
import { useAttendees, type Attendee } from "@/ticketing/sales/sales";

const { eventId, error = "" } = defineProps<{ eventId: string; error?: string }>();
const emit = defineEmits<{ choose: [attendee: Attendee | undefined] }>();

const MAX_MATCHES = 8;

const groupName = useId();
const text = ref("");
const name = useDebounced(text);
const { data } = useAttendees(eventId, () => name.value);
const matches = computed(() => (name.value ? data.value?.pages[0]?.items : undefined));
</script>

<template>
  <FormField
    v-slot="{ bind }"
    :label="t('barred.search')"
    :hint="t('barred.searchHint')"
    :error="error"
  >
    <input
      v-model="text"
      v-bind="bind"
      type="search"
      maxlength="200"
      autocomplete="off"
      @input="emit('choose', undefined)"
    />
  </FormField>
  <p v-if="matches?.length === 0" role="status">{{ t("scanner.noResults") }}</p>
  <div v-else-if="matches" :key="text" role="radiogroup" :aria-label="t('barred.search')">
    <label v-for="attendee in matches.slice(0, MAX_MATCHES)" :key="attendee.ticketId" class="row">
      <input type="radio" :name="groupName" @change="emit('choose', attendee)" />
      <span>
        {{ attendee.attendeeName }}
        <span class="quiet small">{{ typeName(attendee.type) }} · {{ attendee.orderNumber }}</span>
      </span>
    </label>
  </div>
</template>

<style scoped>
label.row {
  flex-wrap: nowrap;
  min-block-size: 2.75rem;
  overflow-wrap: anywhere;
}
</style>
