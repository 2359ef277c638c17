<script setup lang="ts">
/** A user's profile page, or the account deletion receipt if the URL has `?receipt`. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import ReviewSummary from "@/interactions/reviews/ReviewSummary.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import DeletionReceipt from "@/users/profile/DeletionReceipt.vue";
import MemberEvents from "@/users/profile/MemberEvents.vue";
import OrganizationEvents from "@/users/profile/OrganizationEvents.vue";
import ProfileHeader from "@/users/profile/ProfileHeader.vue";
import { useUser } from "@/users/queries";

const route = useRoute();
const id = computed(() => String(route.params.id));
const receipt = computed(() => String(route.query.receipt ?? ""));
const user = useUser(() => (receipt.value ? "" : id.value));
</script>

<template>
  <DeletionReceipt v-if="receipt" :id="receipt" />
  <div v-else class="page">
    <QueryResult v-slot="{ data }" :query="user" page>
      <div class="stack large">
        <ProfileHeader :user="data" />
        <template v-if="data.role === 'organization'">
          <OrganizationEvents :id="id" status="PUBLISHED" :title="t('users.toCome')" />
          <ReviewSummary :organization-id="id" />
          <OrganizationEvents :id="id" status="COMPLETED" :title="t('users.past')" />
        </template>
        <template v-else>
          <MemberEvents :id="id" of="participations" :title="t('users.attended')" />
          <MemberEvents :id="id" of="likes" :title="t('users.likes')" />
        </template>
      </div>
    </QueryResult>
  </div>
</template>
