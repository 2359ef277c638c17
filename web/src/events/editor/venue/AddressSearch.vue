<script setup lang="ts">
/** Searches addresses on request. Nominatim's usage policy forbids searching while typing. */
import { useMutation } from "@pinia/colada";
import { computed, ref } from "vue";
import { ApiError } from "@/api/errors";
import { formatAddress, type Location } from "@/events/editor/venue/place";
import { searchAddresses } from "@/events/venues/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const emit = defineEmits<{ choose: [location: Location] }>();

const address = ref("");
const { data, error, isLoading, mutate, reset } = useMutation({
  mutation: (text: string) => searchAddresses(text),
});
const message = computed(() => {
  if (isLoading.value) return t("venues.searching");
  if (error.value instanceof ApiError && error.value.status === 429) return t("venues.searchLimit");
  if (error.value || data.value?.status === "unavailable") return t("venues.searchUnavailable");
  if (!data.value) return "";
  return t(data.value.items.length ? "venues.chooseResult" : "venues.noResults");
});

function search(): void {
  if (address.value.trim() && !isLoading.value) mutate(address.value.trim());
}

function choose(location: Location): void {
  address.value = "";
  reset();
  emit("choose", location);
}
</script>

<template>
  <div class="stack small">
    <FormField v-slot="{ bind }" :label="t('venues.searchLabel')">
      <div class="search">
        <input
          v-bind="bind"
          v-model="address"
          type="search"
          maxlength="200"
          autocomplete="off"
          enterkeyhint="search"
          @keydown.enter.prevent="search"
        />
        <button type="button" class="button" :aria-disabled="isLoading" @click="search">
          <AppIcon name="search" />{{ t("venues.search") }}
        </button>
      </div>
    </FormField>
    <p class="quiet small" role="status">{{ message }}</p>
    <template v-if="data?.items.length">
      <ul class="stack small">
        <li v-for="(location, index) in data.items" :key="index">
          <button type="button" class="result" @click="choose(location)">
            <strong v-if="location.name">{{ location.name }}</strong>
            {{ [formatAddress(location), location.country].filter(Boolean).join(", ") }}
          </button>
        </li>
      </ul>
      <p class="quiet small">
        <a href="https://www.openstreetmap.org/copyright" target="_blank" rel="noopener">
          {{ data.attribution }}
        </a>
      </p>
    </template>
  </div>
</template>

<style scoped>
.search {
  display: grid;
  gap: var(--gap-small);
  grid-template-columns: minmax(0, 1fr) auto;
}

.result {
  display: grid;
  inline-size: 100%;
  padding: 0.6rem 0.9rem;
  border: 1px solid var(--line);
  border-radius: var(--radius);
  background: var(--raised);
  color: inherit;
  text-align: start;
  cursor: pointer;
}

.result:hover {
  border-color: var(--accent);
}
</style>
