<script setup lang="ts">
/** Whom one has blocked, each with the way to end it. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, interactions } from "@/api/client";
import { itemsOf } from "@/api/pages";
import BlockButton from "@/interactions/people/BlockButton.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";
import UserName from "@/users/UserName.vue";

const found = useInfiniteQuery({
  key: () => ["users", userId.value, "blocked"],
  query: ({ pageParam: offset }) => {
    const params = { path: { user_id: userId.value }, query: { limit: 20, offset } };
    return body(interactions.GET("/users/{user_id}/blocks", { params }));
  },
  initialPageParam: 0,
  getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  staleTime: 0,
});
const people = computed(() => itemsOf(found.data.value, ({ userId }) => userId));
</script>

<template>
  <div class="stack">
    <h3>{{ t("users.blocked") }}</h3>
    <LoadedData :query="found">
      <ul v-if="people.length" class="stack small">
        <li v-for="one in people" :key="one.userId" class="row apart">
          <UserName :id="one.userId" /><BlockButton :user-id="one.userId" />
        </li>
      </ul>
      <p v-else class="quiet">{{ t("users.blockedNone") }}</p>
    </LoadedData>
    <MoreButton :list="found" shrinks />
  </div>
</template>
