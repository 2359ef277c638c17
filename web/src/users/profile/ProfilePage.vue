<script setup lang="ts">
/** A user's profile page, or the account deletion receipt if the URL has `?receipt`. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import ReviewSummary from "@/interactions/reviews/ReviewSummary.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useRememberedRef } from "@/kit/promoterRef";
import { useReadableUrl } from "@/kit/readableUrl";
import DeletionReceipt from "@/users/profile/DeletionReceipt.vue";
import MemberEvents from "@/users/profile/MemberEvents.vue";
import OrganizationEvents from "@/users/profile/OrganizationEvents.vue";
import ProfileHeader from "@/users/profile/ProfileHeader.vue";
import { userKey, useUser } from "@/users/queries";
import { userRoute } from "@/users/routes";

const route = useRoute();
const idOrHandle = String(route.params.id);
const receipt = computed(() => String(route.query.receipt ?? ""));
const user = useUser(() => (receipt.value ? "" : idOrHandle));
const isRedirecting = useReadableUrl(user.data, userRoute, userKey);
useRememberedRef(() => (isRedirecting.value ? undefined : user.data.value?.id));
</script>

<template>
  <DeletionReceipt v-if="receipt" :id="receipt" />
  <div v-else class="page">
    <QueryResult v-if="!isRedirecting" v-slot="{ data }" :query="user" page>
      <div class="stack large">
        <ProfileHeader :user="data" />
        <template v-if="data.role === 'organization'">
          <OrganizationEvents :id="data.id" status="PUBLISHED" :title="t('users.upcoming')" />
          <ReviewSummary :organization-id="data.id" />
          <OrganizationEvents :id="data.id" status="COMPLETED" :title="t('users.past')" />
        </template>
        <template v-else>
          <MemberEvents :id="data.id" of="participations" :title="t('users.attended')" />
          <MemberEvents :id="data.id" of="likes" :title="t('users.likes')" />
        </template>
      </div>
    </QueryResult>
  </div>
</template>
