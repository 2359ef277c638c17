<script setup lang="ts">
/** The promo codes and promoters of all events (`?for=all`), or of a series (`?for=ID`). */
import { computed } from "vue";
import { useAllOwnSeries } from "@/events/series/queries";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { organizerId } from "@/teams/acting";
import { useQueryParameter } from "@/workspace/eventFilter";
import CodeList from "@/workspace/selling/codes/CodeList.vue";
import PromoterList from "@/workspace/selling/promoters/PromoterList.vue";
import { ALL_EVENTS } from "@/workspace/selling/scope";
import { allowedTabs } from "@/workspace/selling/tabs";

const target = useQueryParameter("for");
const scope = computed(() => ({
  organizationId: organizerId.value,
  seriesId: target.value === ALL_EVENTS ? undefined : target.value,
}));
const series = useAllOwnSeries();
const requestedTab = useQueryParameter("tab");
const tabs = computed(() => allowedTabs().filter((name) => ["codes", "promoters"].includes(name)));
const tab = computed(() => tabs.value.find((name) => name === requestedTab.value) ?? tabs.value[0]);
const timeZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('standing.appliesTo')" :hint="t('standing.hint')">
    <select v-model="target" v-bind="bind">
      <option :value="ALL_EVENTS">{{ t("standing.organization") }}</option>
      <option v-for="{ seriesId, title } in series" :key="seriesId" :value="seriesId">
        {{ t("standing.namedSeries", { title: title || t("event.untitled") }) }}
      </option>
    </select>
  </FormField>
  <div class="row small" role="group" :aria-label="t('selling.title')">
    <button
      v-for="name in tabs"
      :key="name"
      type="button"
      class="chip"
      :aria-pressed="name === tab"
      @click="requestedTab = name"
    >
      {{ t(`selling.tab.${name}`) }}
    </button>
  </div>
  <CodeList v-if="tab === 'codes'" :key="target" :scope="scope" :time-zone="timeZone" :types="[]" />
  <PromoterList v-else-if="tab === 'promoters'" :key="`promoters ${target}`" :scope="scope" />
</template>
