<script setup lang="ts">
/** Audit log entries. The slot adds content, such as a link, to an entry's target. */
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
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
  <div class="panel" role="group" tabindex="0" :aria-label="t('audit.title')">
    <table class="small">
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
            <p>{{ entry.isByPlatform ? t("audit.platform") : accountName(entry.actor) }}</p>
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
            <p v-if="entry.targetName">{{ entry.targetName }}</p>
            <p v-else>
              <code>{{ entry.targetId }}</code>
            </p>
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
  overflow-x: auto;
  padding: 0.5rem;
}

table {
  min-inline-size: 36rem;
  table-layout: fixed;
}

td {
  vertical-align: top;
}

tr:last-child td {
  border: 0;
}
</style>
