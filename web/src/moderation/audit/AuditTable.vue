<script setup lang="ts">
/** Audit log entries. The slot adds content, such as a link, to an entry's target. */
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import AuditTarget from "@/moderation/audit/AuditTarget.vue";
import { accountName, reasonLabel, type AuditEntry } from "@/moderation/audit/entries";
import { moderationLabel } from "@/moderation/labels";

const { entries, viewerId = undefined } = defineProps<{
  entries: AuditEntry[];
  /** The organization whose log this is. */
  viewerId?: string;
}>();
defineSlots<{ default?(props: { entry: AuditEntry }): unknown }>();

const COLUMNS = ["action", "actor", "time", "target"] as const;
</script>

<template>
  <div class="panel">
    <table class="small" :aria-label="t('audit.title')">
      <thead>
        <tr>
          <th v-for="column in COLUMNS" :key="column" scope="col">{{ t(`audit.${column}`) }}</th>
        </tr>
      </thead>
      <tbody>
        <tr v-for="entry in entries" :key="entry.id">
          <td>
            <p class="strong">{{ moderationLabel("action", entry.action) }}</p>
            <p v-if="entry.reason" class="quiet">{{ reasonLabel(entry.reason) }}</p>
          </td>
          <td>
            <template v-if="entry.apiKeyId">
              <p>{{ t("audit.apiKey", { name: entry.apiKeyName ?? entry.apiKeyId }) }}</p>
              <p class="quiet">{{ t("apiKeys.createdBy", { name: accountName(entry.actor) }) }}</p>
            </template>
            <p v-else>{{ entry.isByPlatform ? t("audit.platform") : accountName(entry.actor) }}</p>
            <!-- Names are not unique, so a member could copy a colleague's name. -->
            <p
              v-if="entry.actor?.username && entry.actor.username !== entry.actor.name"
              class="quiet"
            >
              {{ entry.actor.username }}
            </p>
            <p v-if="entry.organization && entry.organization.id !== entry.actor?.id" class="quiet">
              {{ t("audit.actedFor", { name: accountName(entry.organization) }) }}
            </p>
          </td>
          <td>
            <time :datetime="entry.occurredAt">{{ formatDateTime(entry.occurredAt) }}</time>
          </td>
          <td>
            <AuditTarget :entry="entry" />
            <p v-if="entry.owner && entry.owner.id !== viewerId" class="quiet">
              {{ t("audit.owner", { name: accountName(entry.owner) }) }}
            </p>
            <slot :entry="entry" />
          </td>
        </tr>
      </tbody>
    </table>
  </div>
</template>

<style scoped>
.panel {
  position: relative;
  container-type: inline-size;
  padding: 0.5rem;
}

table {
  table-layout: fixed;
  overflow-wrap: anywhere;
}

td {
  vertical-align: top;
}

tr:last-child td {
  border: 0;
}

/* Four columns do not fit a phone, so each entry becomes a block. */
@container (width < 36rem) {
  thead {
    position: absolute;
    inline-size: 1px;
    block-size: 1px;
    overflow: hidden;
    clip-path: inset(50%);
  }

  tbody tr {
    display: grid;
    gap: 0.25rem;
    padding: 0.75rem 0.5rem;
  }

  tbody tr + tr {
    border-block-start: 1px solid var(--line);
  }

  td {
    padding: 0;
    border: 0;
  }
}
</style>
