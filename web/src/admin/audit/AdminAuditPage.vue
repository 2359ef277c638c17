<script setup lang="ts">
/** The audit log of all administrators and teams. */
import AdminLayout from "@/admin/AdminLayout.vue";
import AuditList from "@/admin/audit/AuditList.vue";
import FilterChips from "@/admin/components/FilterChips.vue";
import { useChoice } from "@/admin/filters";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useSearchText } from "@/workspace/eventFilter";

const FIELDS = ["targetId", "actorId", "organizationId"] as const;
const KINDS = ["changes", "reads"] as const;

const kind = useChoice("kind", KINDS);
const field = useChoice("field", FIELDS);
const { searchText, query } = useSearchText();
</script>

<template>
  <AdminLayout :title="t('audit.title')">
    <div class="stack">
      <FilterChips
        v-model="kind"
        :label="t('audit.action')"
        :values="KINDS"
        :value-label="(value) => t(`admin.audit.${value}`)"
      />
      <FilterChips
        v-model="field"
        :label="t('filters')"
        :values="FIELDS"
        :value-label="(value) => t(`admin.audit.${value}`)"
      />
      <FormField v-slot="{ bind }" :label="t(`admin.audit.${field}`)">
        <input
          v-model="searchText"
          v-bind="bind"
          type="search"
          maxlength="100"
          autocomplete="off"
        />
      </FormField>
    </div>
    <AuditList
      :filters="{ [field]: query || undefined, action: kind === 'reads' ? 'data.read' : undefined }"
    />
  </AdminLayout>
</template>
