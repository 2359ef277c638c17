<script setup lang="ts">
/** Search results for members and organizations, by name prefix. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, users } from "@/api/client";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import UserAvatar from "@/users/UserAvatar.vue";
import { userRoute } from "@/users/routes";

const { name } = defineProps<{ name: string }>();

const list = useInfiniteQuery({
  key: () => ["users", "search", name],
  query: ({ pageParam: offset, entry }) => {
    // Read the prefix from the query key, because it can change during a multi-page refetch.
    const query = { prefix: String(entry.key.at(-1)), limit: 20, offset };
    return body(users.GET("/search", { params: { query } }));
  },
  initialPageParam: 0,
  getNextPageParam: (page) => (page.hasMore ? page.offset + page.data.length : null),
});
const results = computed(() => list.data.value?.pages.flatMap((page) => page.data) ?? []);
</script>

<template>
  <QueryResult :query="list">
    <ul v-if="results.length" class="people">
      <li v-for="user in results" :key="user.id">
        <RouterLink :id="`user-${user.id}`" :to="userRoute(user)" class="panel row">
          <UserAvatar :url="user.profile.avatar" />
          <span>
            <strong>{{ user.profile.name }}</strong>
            <span class="quiet small kind">{{
              t(user.role === "organization" ? "organization" : "member")
            }}</span>
          </span>
        </RouterLink>
      </li>
    </ul>
    <EmptyNotice v-else :text="t('explore.noPeople')" />
  </QueryResult>
  <LoadMoreButton :list="list" />
</template>

<style scoped>
.people {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(18rem, 100%), 1fr));
  gap: var(--gap-small);
}

a {
  color: inherit;
  text-decoration: none;
}

.kind {
  display: block;
}
</style>
