<script setup lang="ts">
/** Members and organizations whose name begins with something. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, users } from "@/api/client";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";
import UserAvatar from "@/users/UserAvatar.vue";

const { name } = defineProps<{ name: string }>();

const found = useInfiniteQuery({
  key: () => ["users", "search", name],
  query: ({ pageParam: offset, entry }) => {
    // By the key: a refetch of several pages may outlast what is asked for.
    const query = { prefix: String(entry.key.at(-1)), limit: 20, offset };
    return body(users.GET("/search", { params: { query } }));
  },
  initialPageParam: 0,
  getNextPageParam: (page) => (page.hasMore ? page.offset + page.data.length : null),
});
const people = computed(() => found.data.value?.pages.flatMap((page) => page.data) ?? []);
</script>

<template>
  <LoadedData :query="found">
    <ul v-if="people.length" class="people">
      <li v-for="one in people" :key="one.id">
        <RouterLink
          :id="`user-${one.id}`"
          :to="{ name: 'user', params: { id: one.id } }"
          class="panel row"
        >
          <UserAvatar :url="one.profile.avatar" />
          <span>
            <strong>{{ one.profile.name }}</strong>
            <span class="quiet small kind">{{
              t(one.role === "organization" ? "organization" : "member")
            }}</span>
          </span>
        </RouterLink>
      </li>
    </ul>
    <EmptyNotice v-else :text="t('explore.nobody')" />
  </LoadedData>
  <MoreButton :list="found" />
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
