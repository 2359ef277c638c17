<script setup lang="ts">
/** The list of blocked users, each with an unblock button. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, interactions } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import BlockButton from "@/interactions/people/BlockButton.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";
import UserName from "@/users/UserName.vue";

const list = useInfiniteQuery({
  key: () => ["users", userId.value, "blocked"],
  query: ({ pageParam: offset }) => {
    const params = { path: { user_id: userId.value }, query: { limit: 20, offset } };
    return body(interactions.GET("/users/{user_id}/blocks", { params }));
  },
  initialPageParam: 0,
  getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  staleTime: 0,
});
const blockedUsers = computed(() => uniqueItems(list.data.value, ({ userId }) => userId));
</script>

<template>
  <div class="stack">
    <h3>{{ t("users.blocked") }}</h3>
    <QueryResult :query="list">
      <ul v-if="blockedUsers.length" class="stack small">
        <li v-for="user in blockedUsers" :key="user.userId" class="row apart">
          <UserName :id="user.userId" /><BlockButton :user-id="user.userId" />
        </li>
      </ul>
      <p v-else class="quiet">{{ t("users.blockedNone") }}</p>
    </QueryResult>
    <LoadMoreButton :list="list" shrinks />
  </div>
</template>
