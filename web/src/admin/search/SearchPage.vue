<script setup lang="ts">
/** Searches the users, organizations, events and orders of the whole platform. */
import AdminLayout from "@/admin/AdminLayout.vue";
import ArtistResults from "@/admin/artists/ArtistResults.vue";
import AccountFilter from "@/admin/components/AccountFilter.vue";
import FilterChips from "@/admin/components/FilterChips.vue";
import EventResults from "@/admin/events/EventResults.vue";
import { useChoice } from "@/admin/filters";
import OrderResults from "@/admin/orders/OrderResults.vue";
import AccountResults from "@/admin/search/AccountResults.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { isAdministrator } from "@/users/session";
import { useQueryParameter, useSearchText } from "@/workspace/eventFilter";

type Category = "users" | "organizations" | "events" | "artists" | "orders";

const CATEGORIES: [Category, ...Category[]] = isAdministrator.value
  ? ["users", "organizations", "events", "artists", "orders"]
  : ["users", "organizations", "orders"];

const category = useChoice("of", CATEGORIES);
const accountId = useQueryParameter("account");
const { searchText, query } = useSearchText();
</script>

<template>
  <AdminLayout :title="t('search')">
    <div class="stack">
      <FilterChips
        v-model="category"
        :label="t('filters')"
        :values="CATEGORIES"
        :value-label="(value) => t(`admin.search.${value}`)"
      />
      <FormField
        v-slot="{ bind }"
        :label="t('admin.search.text')"
        :hint="t(`admin.search.${category === 'organizations' ? 'users' : category}Hint`)"
      >
        <input
          v-model="searchText"
          v-bind="bind"
          type="search"
          maxlength="100"
          autocomplete="off"
        />
      </FormField>
    </div>
    <template v-if="category === 'events'">
      <AccountFilter v-model="accountId" />
      <EventResults :filters="{ q: query || undefined, organizerId: accountId || undefined }" />
    </template>
    <ArtistResults v-else-if="category === 'artists'" :text="query" />
    <AccountResults
      v-else-if="category !== 'orders'"
      :text="query"
      :account-role="category === 'organizations' ? 'organization' : undefined"
    />
    <OrderResults v-else-if="query" :text="query" />
  </AdminLayout>
</template>
