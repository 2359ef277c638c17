<script setup lang="ts">
/** A contact, which expands to its record of consent. */
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { useRemoveContact, type Contact } from "@/workspace/audience/contacts";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { contact } = defineProps<{ contact: Contact }>();
const { mutate: remove } = useRemoveContact(() => contact.id);
</script>

<template>
  <details>
    <summary>
      <span class="heading row apart">
        <span class="address strong">{{ contact.email }}</span>
        <StatusBadge :tone="contact.isSubscribed ? 'good' : 'neutral'">
          {{ t(contact.isSubscribed ? "audience.subscribed" : "audience.unsubscribed") }}
        </StatusBadge>
      </span>
    </summary>
    <div class="record stack small">
      <ol class="stack small">
        <li v-for="(record, index) in contact.records" :key="index" class="small">
          <p>
            <span class="strong">{{ t(`audience.${record.action}`) }}</span> ·
            {{ t(`audience.source.${record.source}`) }} ·
            <time :datetime="record.at">{{ formatDateTime(record.at) }}</time>
          </p>
          <p v-if="record.wording" class="quiet">
            <q>{{ record.wording }}</q>
          </p>
          <p v-if="record.origin" class="quiet">{{ record.origin }}</p>
          <p v-if="record.source === 'checkout' && !record.isConfirmed" class="quiet">
            {{ t("audience.typedAddress") }}
          </p>
        </li>
      </ol>
      <div class="row small">
        <ConfirmButton
          v-if="contact.isSubscribed"
          :label="t('audience.unsubscribe')"
          :subject="contact.email"
          :warning="t('audience.unsubscribeWarning')"
          @confirm="remove('unsubscribe')"
        />
        <ConfirmButton
          :label="t('audience.erase')"
          :subject="contact.email"
          :warning="t('audience.eraseWarning')"
          @confirm="remove('erase')"
        />
      </div>
    </div>
  </details>
</template>

<style scoped>
details {
  border-block-end: 1px solid var(--line);
}

summary {
  padding-block: 0.75rem;
}

.heading {
  display: inline-flex;
  inline-size: calc(100% - 1.5rem);
  row-gap: 0;
}

.address,
.record {
  overflow-wrap: anywhere;
}

.record {
  padding-block-end: 0.75rem;
  padding-inline-start: 1.1rem;
}
</style>
